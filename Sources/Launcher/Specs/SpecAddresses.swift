// The addresses at which servers listen for clients, administrators and monitors.
//
// If all hosts of an ensemble are this machine, it serves only this machine, unless its spec says
// otherwise. An ensemble that is older than the key `listen` keeps listening at all its addresses.

import Configuration

extension EnsembleSpec {
    /// Returns the address from the key `listen`; nil if neither the server nor the ensemble has
    /// it.
    package func listenAddress(of server: ServerSpec) -> String? { server.listen ?? listen }

    /// Returns the address of this machine at which a port of a server's container is published.
    ///
    /// It is for `docker run --publish ADDRESS:PORT:PORT`, so an IPv6 address has brackets. Nil
    /// means every address.
    package func publishAddress(
        of server: ServerSpec, _ port: PublishedPort = .client
    ) -> String? {
        guard let address = address(of: port, of: server), !HostName.isWildcard(address) else {
            return nil
        }
        return HostName.bracketed(address)
    }

    /// Returns the address at which a server listens for clients without TLS.
    package func clientAddress(of server: ServerSpec) -> String? {
        address(of: .client, of: server)
    }

    /// Returns the address at which a server opens a port.
    ///
    /// The port's own key in zoo.cfg overrides `listen`.
    private func address(of port: PublishedPort, of server: ServerSpec) -> String? {
        let own = (config + server.config).last { $0.key == port.rawValue }?.value
        return own ?? listenAddress(of: server)
    }

    /// Returns the host at which clients on this machine reach a server.
    ///
    /// The ports of containers are published on this machine.
    package func clientHost(of server: ServerSpec) -> String {
        clientHost(of: server, listeningAt: clientAddress(of: server))
    }

    /// Returns the host for clients of a server that listens at this address; nil means every
    /// address.
    package func clientHost(of server: ServerSpec, listeningAt address: String?) -> String {
        if let host = server.clientHost { return host }
        let host = runtime == .docker ? "localhost" : server.host
        guard let address, !HostName.isWildcard(address) else { return host }
        // This machine cannot reach a loopback address of another host.
        let isHere = [.process, .docker].contains(runtime)
        guard isHere || !HostName.isLoopback(address) else { return host }
        return host == "localhost" && address == "127.0.0.1" ? host : address
    }

    /// The connection string for clients on this machine.
    package var connectString: String {
        servers.map {
            "\(HostName.bracketed(clientHost(of: $0))):\($0.ports.client)"
        }.joined(separator: ",")
    }

    /// Whether all servers are on this machine, so that no other machine needs to reach them.
    package var isOfThisMachineAlone: Bool {
        runtime == .docker
            || runtime == .process && servers.allSatisfy { HostName.isLoopback($0.host) }
    }

    /// Whether this is a pseudo-cluster that serves only its own machine, and has no supervisor.
    package var isForExperiments: Bool {
        isOfThisMachineAlone && !isSupervised
            && servers.allSatisfy { clientAddress(of: $0).map(HostName.isLoopback) ?? false }
    }

    /// The spec in which members that share a load balancer have their own hosts for clients.
    package var withOwnClientAddresses: EnsembleSpec {
        var spec = self
        for (index, server) in servers.enumerated()
        where sharesClientAddress(server) && server.clientHost.map(HostName.isLoopback) == false {
            spec.servers[index].clientHost = nil
            spec.servers[index].isClientPortGuessed = true
        }
        return spec
    }

    /// Whether this machine would ask for another member at the same address.
    package func sharesClientAddress(_ server: ServerSpec) -> Bool {
        func host(_ server: ServerSpec) -> String {
            let host = clientHost(of: server).lowercased()
            return host == "localhost" ? "127.0.0.1" : host
        }
        return servers.contains {
            $0.id != server.id && $0.ports.client == server.ports.client && host($0) == host(server)
        }
    }

    /// Whether every machine of the network can reach the client ports, although the spec does not
    /// ask for it.
    package var isOpenByDefault: Bool {
        isOfThisMachineAlone && servers.contains { clientAddress(of: $0) == nil }
    }

    /// Returns the spec for a new ensemble.
    ///
    /// If all its servers are on this machine, they serve only this machine, unless the spec says
    /// otherwise.
    package func closedByDefault() -> EnsembleSpec {
        var spec = self
        if isOfThisMachineAlone { spec.listen = listen ?? "127.0.0.1" }
        for place in spec.servers.indices where spec.servers[place].listen == nil {
            // Clients connect to a host that is written as an address, so the server must listen
            // there.
            let host = spec.servers[place].host
            let isAddress =
                listen == nil && isOfThisMachineAlone && host.contains { "0"..."9" ~= $0 }
            spec.servers[place].listen =
                isAddress && runtime == .process ? host : spec.listen
        }
        return spec
    }

    /// Returns the spec with every server listening at this address.
    package func listening(at address: String) -> EnsembleSpec {
        var spec = self
        spec.listen = address
        for place in spec.servers.indices { spec.servers[place].listen = address }
        return spec
    }

    /// Returns the spec with the listening addresses of another one.
    package func listening(like other: EnsembleSpec) -> EnsembleSpec {
        var spec = self
        spec.listen = other.listen
        for place in spec.servers.indices {
            let id = spec.servers[place].id
            guard let server = other.servers.first(where: { $0.id == id }) else { continue }
            spec.servers[place].listen = server.listen
        }
        return spec
    }
}

/// A port that clients or monitoring use.
///
/// The raw value is the key of zoo.cfg for its address.
package enum PublishedPort: String, CaseIterable, Sendable {
    /// The port for clients without TLS.
    case client = "clientPortAddress"
    /// The port for clients with TLS.
    case secureClient = "secureClientPortAddress"
    /// The port for monitoring.
    case metrics = "metricsProvider.httpHost"
}

extension Ports {
    /// The ports that a container engine publishes.
    package var published: [(kind: PublishedPort, port: Int)] {
        [(.client, client), (.secureClient, secureClient), (.metrics, metrics)]
            .compactMap { kind, port in port.map { (kind, $0) } }
    }
}
