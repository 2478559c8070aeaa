import AviaryRecords
import ContainerImage
package import EnsembleRecovery
import Messages
import ServerProbes

/// `aviary recover` in a pod: the ensemble goes on with the data of this pod, or with a copy.
///
/// The history is written beside the old data, and one change of the record then puts it in force. All
/// pods see that and restart: this one as the only member, and the others join it.
package struct PodRecovery {
    private let pod: Pod
    private let api: KubernetesAPI
    private let volume: PodVolume
    private let recovery: ExternalRecovery

    /// What the recovery keeps, and what may be missing.
    package var text: DataLossText { recovery.text }

    package init(_ pod: Pod, _ request: RecoveryRequest, _ output: RecoveryOutput) async throws {
        (self.pod, api) = (pod, try KubernetesAPI())
        let record = ClusterRecord(try await api.get(.configMaps, pod.recordName))
        let copied = try pod.copyToRecover(record, api)
        guard let (plan, configuration) = Container.running, let members = copied ?? record.members
        else {
            throw LauncherError("the ConfigMap \(pod.recordName) names no ensemble yet")
        }
        volume = PodVolume(plan)
        // Without their TLS, servers that still serve would seem lost.
        ClientSecurity.ofEnvironment = plan.access.security()
        if copied == nil, let best = record.longestHistory,
            record.reports[best] != record.reports[pod.id]
        {
            throw LauncherError(
                "\(pod.name(of: best)) has more data. Recover there, also with a backup: kubectl exec \(pod.name(of: best)) -- "
                    ++ "\(run: .recover, request.copies.isEmpty ? "--plan" : "--plan --also DIR")")
        }
        var request = request
        request.isCopy = copied != nil
        let hasData = try volume.facts().hasData
        (request.data, request.restarted) = (hasData ? [configuration] : [], members)
        // Otherwise the user must name the lost servers: their pods may only be late.
        if request.lost.isEmpty, record.hasLostMajority(of: members) {
            request.lost = Set(members.members.map(\.id)).subtracting(hasData ? [pod.id] : [])
        }
        recovery = try ExternalRecovery(request, output)
    }

    /// Whether this pod is about to start with a recovered history, or the ensemble serves.
    package static func isDone(in pod: Pod, serves: () -> Bool) async throws -> Bool {
        let record = ClusterRecord(try await KubernetesAPI().get(.configMaps, pod.recordName))
        guard record.members != nil, let (plan, _) = Container.running else { return false }
        return try PodVolume(plan).facts().recovered.contains { $0 == record.identity } || serves()
    }

    package func perform() async throws {
        let identity = "\(pod.set).\(randomWord())"
        try recovery.write(to: volume.recovered(as: identity))
        let members = Membership(version: 0, members: [pod.member(pod.id)].compactMap { $0 })
        try await api.updateRecord(of: pod) {
            $0 = ClusterRecord(
                members: members, identity: identity, isManaged: true, isRecovered: true)
        }
    }
}
