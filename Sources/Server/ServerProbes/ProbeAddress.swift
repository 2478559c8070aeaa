internal import AviaryJute
package import AviaryRecords
import Configuration

/// The address at which a server listens for clients.
package struct ProbeAddress: Sendable {
    package var host: String
    package var port: Int
    /// The TLS and the login with which a command connects there.
    package var security = ClientSecurity.ofEnvironment

    package init(host: String, port: Int, security: ClientSecurity = .ofEnvironment) {
        self.security = security
        self.host = host
        self.port = port
    }

    /// Takes the client address of a member; for a wildcard, the host of the server.
    package init(_ member: Member) {
        let client = member.client
        let isWildcard = client?.isWildcard ?? true
        host = (isWildcard ? member.quorum.host : client?.host ?? member.quorum.host).description
        port = Int(client?.port ?? 0)
    }

    /// The address in the form that a user types.
    package var text: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }

    /// Returns the answers of all servers to `srvr`; they are asked at the same time.
    package static func summaries(_ places: [ProbeAddress]) -> [ServerSummary] {
        ask("srvr", places).map { ServerSummary($0) }
    }

    /// Returns the answers of all servers; empty for one that only closes the connection.
    package static func ask(
        _ word: String, _ places: [ProbeAddress], milliseconds: Int = 1000
    ) -> [String?] {
        Probe.ask([word], places, milliseconds: milliseconds).map {
            $0[0].failure == .closed ? "" : try? $0[0].get()
        }
    }

    /// Returns the same address with other TLS settings.
    package func with(_ security: ClientSecurity) -> ProbeAddress {
        ProbeAddress(host: host, port: port, security: security)
    }
}
