// Containers on empty volumes must not found a second ensemble: neither a majority of the members in
// their environment, nor all of these if the ensemble has grown since.

internal import Configuration
internal import Specs

extension ContainerServerPlanner {
    /// Lets a first start wait for all voters, unless a variable decides that.
    mutating func waitForAllVoters() {
        guard hasMembers, needsFirstStartKey(beside: settings.all.map { "\($0.key)=\($0.value)" })
        else { return }
        settings.set(FirstStartKey.name, "true", ContainerSettings.defaultSource)
    }

    /// Does the same for a zoo.cfg of the user, which stays as it is.
    func waitForAllVoters(of configuration: ServerConfiguration, _ plan: inout ContainerPlan) {
        guard !configuration.isStandalone,
            needsFirstStartKey(beside: configuration.entries.map { "\($0.key)=\($0.value)" })
        else { return }
        plan.variables["SERVER_JVMFLAGS"] = ""
        plan.variables["JVMFLAGS"] =
            "-Dzookeeper.\(FirstStartKey.name)=true \(environment.javaFlags)"
    }

    private func needsFirstStartKey(beside settings: [String]) -> Bool {
        FirstStartKey.isNeeded(beside: settings + [environment.javaFlags])
    }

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
