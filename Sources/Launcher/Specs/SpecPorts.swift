// The ports of a server: those in the spec, else the defaults for its position on its host.

package import YAML

extension SpecReader {
    /// Reads the first port of the ensemble, from which all other ports follow.
    package mutating func base(_ node: YAMLNode?) -> Int? {
        guard let node else { return nil }
        if case .mapping = node.content {
            note(
                "ports must be a number here, the first port of the ensemble, as in ports: 46000. "
                    + "The ports of one server belong to its entry in servers", at: node)
            return nil
        }
        return integer(node, "ports", in: Ports.bases)
    }

    /// Sets the ports of all servers.
    ///
    /// The k-th server on a host gets every default port plus k - 1, in the order of ids. An unused
    /// port is nil, so it cannot collide. Containers on one machine count as servers of one host,
    /// because they publish their ports there.
    package func givePorts(
        _ drafts: inout [ServerDraft], config: [ConfigEntry], isOneMachine: Bool
    ) {
        var places: [String: Int] = [:]
        for index in drafts.indices {
            let host = isOneMachine ? "" : drafts[index].server.host.lowercased()
            let place = places[host, default: 0]
            places[host] = place + 1
            let chosen = drafts[index].chosen
            let keys = config + drafts[index].server.config
            let isTLS = keys.contains { $0.key.hasPrefix("ssl.keyStore.") }
            let hasMetrics = keys.contains { $0.key == "metricsProvider.className" }
            let isAdministered = keys.last { $0.key == "admin.enableServer" }?.value != "false"
            let standard = Ports(place: place, base: portBase)
            drafts[index].server.ports = Ports(
                client: chosen["client"] ?? standard.client,
                quorum: chosen["quorum"] ?? standard.quorum,
                election: chosen["election"] ?? standard.election,
                admin: chosen["admin"] ?? (isAdministered ? standard.admin : nil),
                secureClient: chosen["secureClient"] ?? (isTLS ? standard.secureClient : nil),
                metrics: chosen["metrics"] ?? (hasMetrics ? standard.metrics : nil))
            drafts[index].server.openServices.names = Set(
                SpecParser.portKeys.filter { chosen[$0] == nil })
        }
    }

    /// Reports ports that are used twice on a host.
    ///
    /// The message names both owners. It points to a port that the user has written, if there is
    /// one.
    package mutating func checkPorts(_ drafts: [ServerDraft], isOneMachine: Bool) {
        struct Owner {
            var draft: ServerDraft
            var key: String
            var isChosen: Bool { draft.chosen[key] != nil }
            var text: String {
                "\(isChosen ? "" : "the default ")\(key) of server \(draft.server.id)"
            }
        }
        var owners: [String: Owner] = [:]
        for draft in drafts {
            // Containers can collide only with their published ports.
            let inside = isOneMachine ? ["quorum", "election", "admin"] : []
            for (key, port) in draft.server.ports.named where !inside.contains(key) {
                let owner = Owner(draft: draft, key: key)
                let host = isOneMachine ? "" : draft.server.host.lowercased()
                let place = "\(host) \(port)"
                guard let other = owners[place] else {
                    owners[place] = owner
                    continue
                }
                let blamed = owner.isChosen || !other.isChosen ? owner : other
                let rest = owner.isChosen || !other.isChosen ? other : owner
                note(
                    "port \(port) on \(draft.server.host) is used twice: \(blamed.text) and "
                        + rest.text,
                    at: blamed.draft.ports[blamed.key] ?? blamed.draft.node)
            }
        }
    }
}

extension ServerSpec {
    /// Whether the spec leaves the port of a service open.
    package func isOpen(_ service: KeyPath<Ports, Int?>) -> Bool {
        Ports.services.contains { $0.path == service && openServices.names.contains($0.key) }
    }

    /// Whether the spec leaves the port with this key open.
    package func isOpen(_ key: String) -> Bool {
        openServices.names.contains(key)
            || !arePortsChosen && Ports.essential.contains { $0.key == key }
    }

    /// Returns the ports of this spec for a server that runs with `old`.
    ///
    /// What the spec leaves open stays the same. `free` returns the port for a service that is new, or
    /// that the spec moves; the argument is the port in the spec.
    package func ports(
        after old: Ports, free: (WritableKeyPath<Ports, Int?>, Int) -> Int
    ) -> Ports {
        var ports = self.ports
        // A default depends on the entries above, and their edits must not move this server.
        for (key, path) in Ports.essential where isOpen(key) {
            ports[keyPath: path] = old[keyPath: path]
        }
        for (key, service) in Ports.services {
            let wanted = self.ports[keyPath: service]
            ports[keyPath: service] = wanted.map { port in
                let former = old[keyPath: service]
                if let former, openServices.names.contains(key) || former == port { return former }
                return free(service, port)
            }
        }
        return ports
    }
}

extension Ports {
    /// The ports that every server has, with their keys in a spec.
    package static var essential: [(key: String, path: WritableKeyPath<Ports, Int>)] {
        [("client", \.client), ("quorum", \.quorum), ("election", \.election)]
    }

    /// The ports that a server can do without, with their keys in a spec.
    package static var services: [(key: String, path: WritableKeyPath<Ports, Int?>)] {
        [("admin", \.admin), ("secureClient", \.secureClient), ("metrics", \.metrics)]
    }

    /// The ports in use, with their keys in a spec.
    package var named: [(key: String, port: Int)] {
        let all: [Int?] = [client, quorum, election, admin, secureClient, metrics]
        return zip(SpecParser.portKeys, all).compactMap { key, port in port.map { (key, $0) } }
    }
}
