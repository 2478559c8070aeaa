internal import ServerHosts
package import Specs

extension EnsembleFolder {
    /// Returns the part of a spec that a start can apply, and the address that only a change can
    /// apply.
    ///
    /// The members must agree on an address of the network before a server listens there.
    package func startable(
        _ spec: EnsembleSpec, known: EnsembleSpec
    ) -> (spec: EnsembleSpec, left: String?) {
        let named = meaning(of: spec, known)
        let other = named.servers.first { server in
            let wanted = named.clientAddress(of: server)
            let found = ServerFolder(server, of: named, in: path).clientAddress
            return (wanted ?? "0.0.0.0") != (found ?? "0.0.0.0")
        }
        guard let other, let address = named.listenAddress(of: other) else { return (spec, nil) }
        return (spec.listening(like: known), address)
    }
}
