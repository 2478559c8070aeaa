// Where and how a command opens a session.

import Configuration
import Ensembles
import Messages
import ServerProbes
import Specs
import SystemCalls

extension EnsembleTarget {
    /// The TLS and the login of a session, unless the user names others.
    var security: ClientSecurity {
        get throws {
            switch self {
            case .managed(let folder): .client(of: try folder.state)
            case .server(let server): server.security
            case .spec, .addresses: .ofEnvironment
            }
        }
    }

    /// Returns the connect string; `withTLS`: the user has named TLS settings.
    ///
    /// Of the launcher's servers it has only those that run within `seconds`, because another ensemble
    /// may use the ports of stopped ones.
    func connectString(withTLS: Bool = false, seconds: Double = 0) throws -> String {
        switch self {
        case .spec(let spec, _): return spec.connectString
        case .addresses(let addresses): return addresses
        case .server(let server): return try server.address ?? server.spec().connectString
        case .managed(let folder):
            let end = MonotonicClock.seconds() + seconds
            while true {
                let running = try ManagedEnsemble(folder).runningAddresses()
                guard running.isEmpty else {
                    return try (withTLS ? ManagedEnsemble(folder).secured(running) : running)
                        .joined(separator: ",")
                }
                guard MonotonicClock.seconds() < end else { break }
                MonotonicClock.sleep(milliseconds: 100)
            }
            throw LauncherError(
                .unreachable,
                "\(folder.name) is stopped. Start it: \(run: .up, "--ensemble", folder.name)")
        }
    }
}

extension ManagedEnsemble {
    /// Returns the addresses for TLS of the servers with these addresses for plain connections.
    fileprivate func secured(_ running: [String]) throws -> [String] {
        guard spec.tlsStage == .off else { return running }
        let secured = spec.servers.compactMap { server -> String? in
            let host = HostName.bracketed(spec.clientHost(of: server))
            guard let port = server.ports.secureClient,
                running.contains("\(host):\(server.ports.client)")
            else { return nil }
            return "\(host):\(port)"
        }
        guard secured.isEmpty else { return secured }
        throw LauncherError(
            .misused,
            "\(folder.name) has no port for TLS (secureClient in its spec). Name one with -server, or leave "
                + "out -client-configuration.")
    }
}
