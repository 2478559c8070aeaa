// The addresses at which a container's server listens, if the environment does not set them.

internal import AviaryRecords
internal import Configuration

extension ContainerServerPlanner {
    /// Sets the addresses and ports that no variable sets.
    mutating func setListeners(_ configuration: ServerConfiguration, _ id: Int?) {
        let member = member(of: configuration, id)
        if configuration.clientPort == nil { setPlainPort(configuration, member) }
        guard !configuration.isStandalone, let host = member?.quorum.host.description,
            settings["quorumListenOnAllIPs"] == nil
        else { return }
        // The address of a container can change while its name stays, so it must listen at all
        // addresses. Numeric addresses belong to the host, whose other networks must stay closed.
        let isName = host != "localhost" && host.contains { $0.isLetter } && !host.contains(":")
        if isName { set("quorumListenOnAllIPs", "true") }
    }

    /// Sets a port for clients without TLS, because no variable does.
    private mutating func setPlainPort(_ configuration: ServerConfiguration, _ member: Member?) {
        guard let secure = configuration.secureClientPort else {
            set("clientPort", "2181")
            if let member {
                notes.append(
                    "server.\(member.id) has no client port in its line: it listens at 2181, "
                        + "without TLS")
            }
            return
        }
        let others = (member?.addresses ?? []).flatMap { [$0.quorum.port, $0.election.port] }
        let taken = others + [secure, configuration.admin.port, configuration.metrics.port]
        let port = (2181...2200).first { !taken.contains($0) } ?? 2181
        set("clientPort", String(port))
        guard isForTLSAlone || member?.secureClient != nil else {
            notes.append(
                "clients connect with TLS at port \(secure), and without TLS at port \(port). To close "
                    + "that port to other hosts, set ZOO_CFG_clientPort=\(port) and "
                    + "ZOO_CFG_clientPortAddress=127.0.0.1")
            return
        }
        set("clientPortAddress", "127.0.0.1")
        notes.append(
            "clients connect with TLS, at port \(secure). Connections without TLS are accepted at "
                + "127.0.0.1:\(port) only, for health checks in this container. To accept them from "
                + "other hosts too, set ZOO_CFG_clientPort=\(port)")
    }

    private mutating func set(_ key: String, _ value: String) {
        settings.set(key, value, ContainerSettings.defaultSource)
    }

    /// Whether the image that the variables come from would open only the port with TLS.
    ///
    /// Confluent's image opens the ports that variables name. The official image opens the ports in
    /// its list of servers, and without a list 2181. Bitnami's image always opens 2181.
    private var isForTLSAlone: Bool {
        let secure = settings.all.first { $0.key == "secureClientPort" }
        return secure?.source.hasPrefix("ZOOKEEPER_") == true
            || environment.values["ZOO_SERVERS"]?.contains("server.") == true
    }

    /// The client port at the end of `server.N=HOST:2888:3888`, for a member that no list contains.
    var impliedClientPort: String {
        let isSecure = settings["secureClientPort"] != nil
        return settings["clientPort"] != nil || isSecure && isForTLSAlone ? "" : ";2181"
    }

    /// Stores the address at which programs in the same container reach the server.
    func listen(_ configuration: ServerConfiguration, _ plan: inout ContainerPlan) {
        var client: (host: String, port: Int)?
        if let port = configuration.clientPort {
            client = (configuration.clientPortAddress ?? "localhost", Int(port))
        } else if configuration.secureClientPort == nil {
            client = ("localhost", 2181)
        }
        // A change of the members may have closed that port since the start. HTTP still works then.
        let isDoubtful =
            settings["dynamicConfigFile"] != nil && settings.isDefault("clientPort")
            && configuration.secureClientPort != nil
        plan.health = ContainerHealth(isDoubtful ? nil : client, configuration)
        plan.client = client ?? ContainerHealth.securePlace(configuration)
        plan.access.server = configuration
    }

    /// Returns the configuration that the server will use, with the ports from its `server.N` line.
    func placed(_ configuration: ServerConfiguration, _ id: Int?) -> ServerConfiguration {
        guard let member = member(of: configuration, id) else { return configuration }
        var placed = configuration
        // The server itself reports differences between the two.
        _ = placed.adoptClientPlaces(
            of: member, configuration.isStandalone ? .presumed : .agreed, file: "",
            isSameHost: ==)
        return placed
    }

    private func member(of configuration: ServerConfiguration, _ id: Int?) -> Member? {
        let members = configuration.membership
        return configuration.isStandalone
            ? members.members.first : id.flatMap { members.member(ServerID(Int64($0))) }
    }
}
