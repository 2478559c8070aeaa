package import Ensembles
internal import ServerHosts
internal import Specs

extension Finding {
    /// Returns a finding for each running server whose client port another program has at `::1`.
    package static func shadowedPorts(of ensemble: ManagedEnsemble) -> [Finding] {
        ensemble.servers.filter { ServerProcess($0).pid != nil && $0.isClientPortShadowed }.map {
            let port = $0.server.ports.client
            return Finding(
                "port-taken", .error, server: $0.server.id,
                "another program answers at [::1]:\(port), so clients of localhost:\(port) may "
                    + "reach it instead of server \($0.server.id)",
                remedy: "ss -tanp sport = :\(port)   # shows the program; stop it")
        }
    }
}
