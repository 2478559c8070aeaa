// Takes over the settings of one spec for the servers of another.

extension EnsembleSpec {
    /// Returns the same servers at the same addresses, with the settings of another spec.
    package func adoptingSettings(of wanted: EnsembleSpec) -> EnsembleSpec {
        var spec = self
        spec.config = wanted.config
        Self.keys.copy(.setting, from: wanted, into: &spec)
        spec = spec.reached(like: wanted)
        for place in spec.servers.indices {
            let id = spec.servers[place].id
            guard let server = wanted.servers.first(where: { $0.id == id }) else { continue }
            spec.servers[place].config = server.config
            ServerSpec.keys.copy(.setting, .run, from: server, into: &spec.servers[place])
            spec.servers[place].ports.admin = server.ports.admin
            spec.servers[place].ports.secureClient = server.ports.secureClient
            spec.servers[place].ports.metrics = server.ports.metrics
        }
        return spec
    }

    /// Returns this spec, where the servers in `ids` have the settings of `wanted`.
    package func adoptingSettings(of wanted: EnsembleSpec, for ids: Set<Int>) -> EnsembleSpec {
        let asWanted = adoptingSettings(of: wanted)
        let known = servers.map(\.id)
        if known.allSatisfy({ ids.contains($0) }) { return asWanted }
        guard known.contains(where: { ids.contains($0) }) else { return self }
        // Only some servers change: keep the entries that all share, and move the others to each
        // server.
        var result = self
        let effective = servers.indices.map { place in
            ids.contains(known[place])
                ? asWanted.config.overlaid(by: asWanted.servers[place].config)
                : config.overlaid(by: servers[place].config)
        }
        result.config = effective[0].filter { entry in
            effective.allSatisfy { $0.contains(entry) }
        }
        for place in servers.indices {
            if ids.contains(known[place]) { result.servers[place] = asWanted.servers[place] }
            result.servers[place].config = effective[place].filter { entry in
                !result.config.contains(entry)
            }
        }
        return result
    }
}

extension [ConfigEntry] {
    /// Returns these entries, replaced and extended by `others`.
    func overlaid(by others: [ConfigEntry]) -> [ConfigEntry] {
        var result = self
        for entry in others {
            if let place = result.firstIndex(where: { $0.key == entry.key }) {
                result[place] = entry
            } else {
                result.append(entry)
            }
        }
        return result
    }
}
