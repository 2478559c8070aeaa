// A container on an empty volume knows only the members in its environment. If the ensemble has grown
// since, those members must not found a second one.

extension ContainerServerPlanner {
    /// Sets how many servers must be empty before they found an ensemble, unless a variable does.
    mutating func setServerCount() {
        let key = ContainerVariables.serverCountKey
        guard settings["reconfigEnabled"] == "true", settings[key] == nil else { return }
        var count = 1
        if settings["dynamicConfigFile"] == nil, let service = headlessService {
            let listed = settings.all.count { $0.key.hasPrefix("server.") }
            count = max(count, listed, situation.countHosts(service))
        }
        settings.set(key, String(count), ContainerSettings.defaultSource)
    }

    /// Lets the ensemble number its founding, because an earlier one had the same environment.
    mutating func setFoundingID() {
        let key = "aviary.foundingId"
        guard hasMembers, settings[key] == nil, settings["aviary.ensemble"] == nil,
            situation.variables["AVIARY_STATEFUL_SET"] == nil
        else { return }
        settings.set(key, "true", ContainerSettings.defaultSource)
    }

    /// The name of all pods of the stateful set; nil unless AVIARY_JOIN names a pod as POD.SERVICE.
    private var headlessService: String? {
        guard situation.variables["KUBERNETES_SERVICE_HOST"] != nil,
            let address = situation.variables["AVIARY_JOIN"],
            ContainerIdentity.ordinal(of: situation.hostName) != nil,
            address.hasPrefix(situation.hostName + ".")
        else { return nil }
        return String(address.dropFirst(situation.hostName.count + 1).prefix { $0 != ":" })
    }
}
