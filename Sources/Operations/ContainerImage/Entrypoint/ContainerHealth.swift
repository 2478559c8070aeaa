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
        case .words: return ServerHealth.alive(place, milliseconds: milliseconds)
        case .http: return ask("/livez", milliseconds)
        case .tls:
            let health = ServerHealth.alive(
                place.with(access.inside(withTLS: true)), milliseconds: milliseconds / 2)
            if health.isGood { return health }
            // A refused certificate is no reason for a restart. This is not TLS: the server rejects it
            // and closes as soon as it has the five bytes of a TLS header.
            let answer = ProbeAddress.ask("ruok\n\n\n\n", [place], milliseconds: milliseconds)
            return answer[0] == nil
                ? ServerHealth(false, "not alive: nothing at \(place.text) answers")
                : ServerHealth(true, "alive: the port for TLS answers")
        }
    }

    /// Asks whether the server is up to date and part of a quorum.
    package func ready(_ access: ContainerAccess, milliseconds: Int) -> ServerHealth {
        switch self {
        case .words: return ServerHealth.ready(place, milliseconds: milliseconds)
        case .http: return ask("/readyz", milliseconds)
        case .tls:
            let health = ServerHealth.ready(
                place.with(access.inside(withTLS: true)), milliseconds: milliseconds)
            return health.isGood
                ? health : ServerHealth(false, health.reason + ContainerAccess.advice)
        }
    }

    /// Returns the mode for `zkServer.sh status`, as `srvr` tells it; nil if there is none.
    package func mode(_ access: ContainerAccess, milliseconds: Int) -> String? {
        if case .words = self {
            let answer = ProbeAddress.ask("srvr", [place], milliseconds: milliseconds)[0]
            return ServerSummary(answer)["Mode"]
        }
        let health = ready(access, milliseconds: milliseconds)
        let mark = "ready: "
        guard health.isGood, health.reason.hasPrefix(mark) else { return nil }
        return String(health.reason.dropFirst(mark.count))
    }

    private var place: ProbeAddress {
        switch self {
        case .words(let host, let port), .http(let host, let port), .tls(let host, let port):
            ProbeAddress(host: host, port: port, security: .plain)
        }
    }

    /// Asks with HTTP: the status is the answer, and the body is the reason.
    private func ask(_ path: String, _ milliseconds: Int) -> ServerHealth {
        guard let response = try? Probe.get([path], [place], milliseconds: milliseconds)[0][0].get()
        else { return ServerHealth(false, "nothing at \(place.text) answers") }
        let reason = response.text.split(whereSeparator: \.isNewline).last ?? ""
        return ServerHealth(response.status == 200, String(reason))
    }
}
