// How commands connect to the servers of an ensemble.

import AviaryClient
import Certificates
import Configuration
package import ServerHosts
package import ServerProbes
import Specs

extension ClientSecurity {
    /// The TLS of the launcher's own connections.
    ///
    /// Each connection follows the record. Servers are at most one stage away from it, so all of them
    /// accept that connection, and a session lasts through all rounds of a change.
    package static func launcher(of folder: EnsembleFolder) -> ClientSecurity {
        var security = ClientSecurity {
            let state = try folder.state
            guard let spec = state.spec, spec.tlsStage >= .preferred else { return nil }
            if spec.hasOwnCA {
                let record = try state.requireAuthority()
                return try record.current.launcher.clientConfiguration(trusting: record.trusted)
            }
            if let own = try ClientSecurity.ofEnvironment.configuration() { return own }
            var failure: any Error = folder.removal
            for server in state.serverFolders {
                do {
                    return try ClientTLS.configuration(
                        server.settings.tls, prefix: "ssl.", in: server.fileSystem)
                } catch { failure = error }
            }
            throw failure
        }
        security.serverNames = { (try? folder.state.spec)?.hostsByClientAddress ?? [:] }
        // Any local user can open the port of a stopped server.
        security.isOwn = { address in
            (try? folder.state).map { OwnAddresses.isOwn(address, in: $0) } ?? false
        }
        return security
    }

    /// The same for commands that read and write znodes; where a login is required, as the operator.
    package static func client(of state: EnsembleState) -> ClientSecurity {
        var security = launcher(of: state.folder)
        let servers = state.serverFolders
        if servers.contains(where: { $0.requiresOtherLogin || $0.spec.applications != nil }) {
            security.password = state.credential?.authentication
        }
        return security
    }
}

extension EnsembleSpec {
    /// The host name of each server that listens at one IP address; its certificate needs only the name.
    fileprivate var hostsByClientAddress: [String: String] {
        func isAddress(_ host: String) -> Bool {
            host.contains(":") || host.allSatisfy { $0.isNumber || $0 == "." }
        }
        var hosts: [String: String] = [:]
        for server in servers where !isAddress(server.host) {
            guard let address = clientAddress(of: server), isAddress(address) else { continue }
            hosts[address] = server.host
        }
        return hosts
    }
}

extension ServerFolder {
    /// Where and how commands of this machine reach the client port.
    package var clientPlace: ProbeAddress {
        let name = String(launcherPath.split(separator: "/").last ?? "")
        let folder = EnsembleFolder(name, home: String(launcherPath.dropLast(name.count + 1)))
        return ProbeAddress(
            host: clientHost, port: server.ports.client,
            security: spec.runtime == .external ? .ofEnvironment : .launcher(of: folder))
    }
}
