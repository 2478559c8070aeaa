// The environment that makes the entrypoint run the servers of a spec. This is the reverse of
// ContainerEnvironment, with the same table of names.

package import Messages
internal import ServerHosts
package import Specs

/// Converts a spec to the environment variables of containers.
package struct ContainerVariables {
    /// The secret between the servers, in a volume that all containers of a compose file mount.
    package static let sharedSecret = "/shared/secret"

    /// The variable with that secret itself.
    package static let secretName = "AVIARY_SECRET"

    /// A variable and its value.
    package typealias Variable = (name: String, value: String)

    package let spec: EnsembleSpec

    /// Creates the variables for the servers of a spec.
    package init(spec: EnsembleSpec) {
        self.spec = spec
    }

    /// The key that keeps empty servers from founding a second ensemble.
    static let serverCountKey = "aviary.serverCount"

    /// The variable with the number of all servers: that of the spec, unless its config has another.
    package var serverCount: Variable {
        let given = spec.config.last { $0.key == ContainerVariables.serverCountKey }
        return ("ZOO_CFG_aviary_serverCount", given?.value ?? String(spec.servers.count))
    }

    /// The defaults of a spec that differ from those of the official image.
    static let defaults: [ConfigEntry] = [
        ConfigEntry(key: "initLimit", value: "10"), ConfigEntry(key: "syncLimit", value: "5"),
        ConfigEntry(
            key: "4lw.commands.whitelist",
            value: ServerFolder.words),
    ]

    /// Returns the variables that all servers have in common, without their list.
    ///
    /// `isForwarded`: whether clients come through published ports or a Service, and not to the
    /// addresses of the members.
    package func common(isForwarded: Bool = false) throws(LauncherError) -> [Variable] {
        var entries = ContainerVariables.defaults
        if isForwarded {
            entries.append(ConfigEntry(key: "aviary.advertiseAddresses", value: "never"))
        }
        for entry in spec.config {
            entries.removeAll { $0.key == entry.key }
            entries.append(entry)
        }
        return try variables(of: entries)
    }

    /// Returns the further variables of one server.
    package func own(_ server: ServerSpec) throws(LauncherError) -> [Variable] {
        var entries = ContainerVariables.keys(of: server.ports, notIn: spec.config)
        for entry in server.config {
            entries.removeAll { $0.key == entry.key }
            entries.append(entry)
        }
        return try variables(of: entries)
    }

    /// Returns the further variables of servers that are all alike, with these ports.
    package func own(_ ports: Ports) throws(LauncherError) -> [Variable] {
        try variables(of: ContainerVariables.keys(of: ports, notIn: spec.config))
    }

    /// Returns the keys of zoo.cfg for a server's ports, except those in the member list.
    ///
    /// A provider of metrics in the spec's config has priority.
    static func keys(of ports: Ports, notIn config: [ConfigEntry]) -> [ConfigEntry] {
        var entries: [ConfigEntry] = []
        if let port = ports.secureClient {
            entries.append(ConfigEntry(key: "secureClientPort", value: String(port)))
        }
        guard let port = ports.metrics else { return entries }
        if !config.contains(where: { $0.key == "metricsProvider.className" }) {
            entries.append(
                ConfigEntry(
                    key: "metricsProvider.className",
                    value: "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider"))
        }
        entries.append(ConfigEntry(key: "metricsProvider.httpPort", value: String(port)))
        return entries
    }

    /// Returns the words of `ZOO_SERVERS`, for servers with their names inside the containers.
    package static func members(_ placed: EnsembleSpec) -> [String] {
        ServerFolder.dynamicText(of: placed).split(separator: "\n").map(String.init)
    }

    private func variables(of entries: [ConfigEntry]) throws(LauncherError) -> [Variable] {
        var variables: [Variable] = []
        var extra: [String] = []
        // The address of the client port is in the member list.
        for entry in entries where entry.key != PublishedPort.client.rawValue {
            if let name = ContainerVariables.name(of: entry.key) {
                variables.append((name, entry.variableValue))
            } else if !entry.value.contains(where: \.isWhitespace) {
                extra.append("\(entry.key)=\(entry.escapedValue)")
            } else {
                throw LauncherError(
                    .wrong,
                    "\(entry.key) has a value with spaces, which no environment variable can hold. "
                        + "Write it without spaces")
            }
        }
        if !extra.isEmpty { variables.append(("ZOO_CFG_EXTRA", extra.joined(separator: " "))) }
        return variables
    }

    /// Returns the official variable for a key, else its `ZOO_CFG_` one; nil if the key has other
    /// characters.
    static func name(of key: String) -> String? {
        for variable in ContainerVariable.official where variable.0.hasPrefix("ZOO_") {
            switch variable.1 {
            case .key(let known) where known == key: return variable.0
            case .flag(let known) where known == key: return variable.0
            default: break
            }
        }
        let isPlain = key.unicodeScalars.allSatisfy {
            $0.isASCII && ($0.properties.isAlphabetic || ("0"..."9").contains($0) || $0 == ".")
        }
        return isPlain ? "ZOO_CFG_" + key.map { $0 == "." ? "_" : String($0) }.joined() : nil
    }
}

extension EnsembleSpec {
    /// Returns the same servers in containers, where each listens at every address.
    ///
    /// The address at which the engine publishes a port decides who can reach it.
    package func inContainers() -> EnsembleSpec {
        var spec = self
        let isAddress = { (entry: ConfigEntry) in PublishedPort(rawValue: entry.key) != nil }
        spec.listen = nil
        spec.config.removeAll(where: isAddress)
        for place in spec.servers.indices {
            spec.servers[place].listen = nil
            spec.servers[place].config.removeAll(where: isAddress)
        }
        return spec
    }
}
