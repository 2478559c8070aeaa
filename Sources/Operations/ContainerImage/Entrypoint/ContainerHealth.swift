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
    /// At a port for TLS.
    ///
    /// It only shows whether the server reacts.
    case tls(host: String, port: Int)

    /// Chooses the best way that a configuration allows; `client` is its address without TLS.
    init(_ client: (host: String, port: Int)?, _ configuration: ServerConfiguration) {
        let admin = configuration.admin, metrics = configuration.metrics
        if let client {
            self = .words(host: client.host, port: client.port)
        } else if admin.isEnabled, !admin.needsTLS {
            self = .http(host: ContainerHealth.local(admin.address), port: Int(admin.port))
        } else if metrics.hasPlainPort {
            self = .http(host: ContainerHealth.local(metrics.address), port: Int(metrics.port))
        } else {
            self = .tls(
                host: ContainerHealth.local(configuration.secureClientPortAddress),
                port: Int(configuration.secureClientPort ?? 2181))
        }
    }

    /// Returns the address at which a server can be reached from its own container.
    private static func local(_ address: String?) -> String {
        let wildcards = ["", "0.0.0.0", "::", "[::]", "0:0:0:0:0:0:0:0"]
        return address.map { wildcards.contains($0) ? "localhost" : $0 } ?? "localhost"
    }

    /// Asks whether the server makes progress.
    package func alive(milliseconds: Int) -> ServerHealth {
        switch self {
        case .words(let host, let port):
            return ServerHealth.alive(host, port, milliseconds: milliseconds)
        case .http(let host, let port):
            return ContainerHealth.ask("livez", host, port, milliseconds)
        case .tls(let host, let port):
            // This is not TLS. The server rejects it and closes as soon as it has the five bytes of
            // a TLS header.
            let answer = FourLetterClient.ask(
                [FourLetterClient.Question(word: "ruok\n\n\n\n", host: host, port: port)],
                milliseconds: milliseconds)
            return answer[0] == nil
                ? ServerHealth(false, "not alive: nothing at \(host):\(port) answers")
                : ServerHealth(true, "alive: the port for TLS answers")
        }
    }

    /// Asks whether the server is up to date and part of a quorum.
    package func ready(milliseconds: Int) -> ServerHealth {
        switch self {
        case .words(let host, let port):
            return ServerHealth.ready(host, port, milliseconds: milliseconds)
        case .http(let host, let port):
            return ContainerHealth.ask("readyz", host, port, milliseconds)
        case .tls:
            return ServerHealth(
                false,
                "unknown: this server has only a port for TLS. To make this check possible, set "
                    + "admin.enableServer=true in its zoo.cfg")
        }
    }

    /// Returns leader, follower, observer, standalone or read-only; nil if the server serves no
    /// clients.
    package func mode(milliseconds: Int) -> String? {
        if case .words(let host, let port) = self {
            return ServerHealth.mode(host, port, milliseconds: milliseconds)
        }
        let health = ready(milliseconds: milliseconds)
        let mark = "ready: "
        guard health.isGood, health.reason.hasPrefix(mark) else { return nil }
        return String(health.reason.dropFirst(mark.count))
    }

    private static func ask(
        _ page: String, _ host: String, _ port: Int, _ milliseconds: Int
    ) -> ServerHealth {
        let request = "GET /\(page) HTTP/1.0\r\nHost: localhost\r\n\r\n"
        let answer = FourLetterClient.ask(
            [FourLetterClient.Question(word: request, host: host, port: port)],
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
