// The ways to ask a container's server about its health. Some servers have no client port without
// TLS.

internal import Configuration
package import ServerProbes

/// A way to ask a server about its health.
package enum ContainerHealth: Equatable, Sendable {
    /// With four-letter words, at a client port.
    case words(host: String, port: Int)
    /// With HTTP, at the port of the AdminServer or of metrics.
    case http(host: String, port: Int)
    /// With four-letter words, at a port for TLS.
    case tls(host: String, port: Int)

    /// Chooses the best way that a configuration allows; `client` is its ordinary client port.
    init(_ client: (host: String, port: Int)?, _ configuration: ServerConfiguration) {
        let admin = configuration.admin, metrics = configuration.metrics
        if let client, configuration.plainClients != .refuse {
            self = .words(host: client.host, port: client.port)
        } else if admin.isEnabled, !admin.needsTLS {
            self = .http(host: ContainerHealth.local(admin.address), port: Int(admin.port))
        } else if metrics.hasPlainPort {
            self = .http(host: ContainerHealth.local(metrics.address), port: Int(metrics.port))
        } else {
            let (host, port) = client ?? ContainerHealth.securePlace(configuration)
            self = .tls(host: host, port: port)
        }
    }

    static func securePlace(_ configuration: ServerConfiguration) -> (host: String, port: Int) {
        (local(configuration.secureClientPortAddress), Int(configuration.secureClientPort ?? 2181))
    }

    /// Returns the address at which a server can be reached from its own container.
    static func local(_ address: String?) -> String {
        let wildcards = ["", "0.0.0.0", "::", "[::]", "0:0:0:0:0:0:0:0"]
        return address.map { wildcards.contains($0) ? "localhost" : $0 } ?? "localhost"
    }

    /// Asks whether the server makes progress.
    package func alive(_ access: ContainerAccess, milliseconds: Int) -> ServerHealth {
        switch self {
        case .words(let host, let port):
            return ServerHealth.alive(host, port, milliseconds: milliseconds, security: .plain)
        case .http(let host, let port):
            return ContainerHealth.ask("livez", host, port, milliseconds)
        case .tls(let host, let port):
            let health = ServerHealth.alive(
                host, port, milliseconds: milliseconds / 2, security: access.inside(withTLS: true))
            if health.isGood { return health }
            // A refused certificate is no reason for a restart. This is not TLS: the server rejects it
            // and closes as soon as it has the five bytes of a TLS header.
            let answer = FourLetterClient.ask(
                [.init("ruok\n\n\n\n", at: ProbeAddress(host: host, port: port, security: .plain))],
                milliseconds: milliseconds)
            return answer[0] == nil
                ? ServerHealth(false, "not alive: nothing at \(host):\(port) answers")
                : ServerHealth(true, "alive: the port for TLS answers")
        }
    }

    /// Asks whether the server is up to date and part of a quorum.
    package func ready(_ access: ContainerAccess, milliseconds: Int) -> ServerHealth {
        switch self {
        case .words(let host, let port):
            return ServerHealth.ready(host, port, milliseconds: milliseconds, security: .plain)
        case .http(let host, let port):
            return ContainerHealth.ask("readyz", host, port, milliseconds)
        case .tls(let host, let port):
            let health = ServerHealth.ready(
                host, port, milliseconds: milliseconds, security: access.inside(withTLS: true))
            return health.isGood
                ? health : ServerHealth(false, health.reason + ContainerAccess.advice)
        }
    }

    /// Returns leader, follower, observer, standalone or read-only; nil if the server serves no
    /// clients.
    package func mode(_ access: ContainerAccess, milliseconds: Int) -> String? {
        if case .words(let host, let port) = self {
            return ServerHealth.mode(host, port, milliseconds: milliseconds, security: .plain)
        }
        let health = ready(access, milliseconds: milliseconds)
        let mark = "ready: "
        guard health.isGood, health.reason.hasPrefix(mark) else { return nil }
        return String(health.reason.dropFirst(mark.count))
    }

    private static func ask(
        _ page: String, _ host: String, _ port: Int, _ milliseconds: Int
    ) -> ServerHealth {
        let request = "GET /\(page) HTTP/1.0\r\nHost: localhost\r\n\r\n"
        let answer = FourLetterClient.ask(
            [.init(request, at: ProbeAddress(host: host, port: port, security: .plain))],
            milliseconds: milliseconds)
        return health(answer[0], at: "\(host):\(port)")
    }

    /// Reads an HTTP response: the status is the answer, and the body is the reason.
    static func health(_ response: String?, at place: String) -> ServerHealth {
        // Split by scalars, because CR LF is a single Character.
        let lines = (response ?? "").unicodeScalars.split { $0 == "\n" || $0 == "\r" }
            .map { String(Substring($0)) }
        guard let status = lines.first, status.hasPrefix("HTTP/"), let reason = lines.last else {
            return ServerHealth(false, "nothing at \(place) answers")
        }
        return ServerHealth(status.split(separator: " ").dropFirst().first == "200", reason)
    }
}
