import AviaryRecords

/// What a pod finds on its volume.
struct VolumeFacts: Equatable, Sendable {
    /// Whether it has a snapshot or a log.
    var hasData = false
    /// Whether it has a list of members on which the ensemble has agreed.
    var hasMembers = false
    /// Whether its data was written by a member of an ensemble, and not by a standalone server.
    var hasEpoch = false
    /// The ensemble that the data belongs to.
    var identity: String?
    /// A random word that only this volume has.
    var token = ""
    /// The identities of the histories that `aviary recover` has written beside the data.
    var recovered: [String] = []
    /// The newest list of members.
    var members: Membership?
    /// The last transaction, once the pod has found that the volume is a copy.
    var lastOfCopy: Zxid?
}

/// What the pods of an earlier chart or release run, while a roll replaces them.
enum FormerEnsemble: Equatable {
    case standalone
    case members(Int)
}

/// The next step of a pod before its server starts.
///
/// An ensemble is founded only when every pod has reported an empty volume, and only those very volumes
/// may begin its history. So silence never counts as "there is no ensemble".
enum PodStart: Equatable {
    /// Start the server. The members on its volume, if it has any, win over these.
    case serve(members: Membership?, identity: String?, isFounder: Bool)
    /// Put the old data aside, and take the recovered data if this volume has it.
    case switchHistory
    /// Say in the record that the volume is empty.
    case reportEmpty
    /// Say in the record that the volume is a copy, and how far it reaches.
    case reportCopy
    /// Record the founding of an ensemble with these members, by these volumes.
    case found(Membership, founders: [String])
    /// Begin the ensemble with the data of this backup, as its only member.
    case restore(from: String, to: String?)
    /// Record an ensemble that exists already.
    case adopt(Membership)
    case wait(String)

    /// Decides on the next step.
    ///
    /// `isPatient`: whether a pod with data may still wait for the API server.
    static func decide(
        _ pod: Pod, _ volume: VolumeFacts, _ cluster: ClusterState, former: FormerEnsemble?,
        isPatient: Bool
    ) -> PodStart {
        if let step = decide(copy: pod, volume, cluster) { return step }
        if let refusal = pod.refusal(ofPortsIn: cluster.record?.members ?? volume.members) {
            return .wait(refusal)
        }
        if let record = cluster.record, record.members != nil { return join(record, pod, volume) }
        if volume.hasData, volume.hasMembers, cluster.record != nil || !isPatient {
            return .serve(members: nil, identity: volume.identity, isFounder: false)
        }
        guard let set = cluster.set, let record = cluster.record else {
            let missing =
                cluster.set == nil ? "StatefulSet \(pod.set)" : "ConfigMap \(pod.recordName)"
            return .wait("waits for the \(missing)" + (cluster.problem.map { ": \($0)" } ?? ""))
        }
        switch former {
        case .standalone: return .adopt(pod.members(1, roles: nil))
        case .members(let count):
            return .serve(
                members: pod.members(count, roles: set.roles), identity: volume.identity,
                isFounder: false)
        case nil where volume.hasData: return resume(pod, volume, set)
        case nil: break
        }
        guard record.token(of: pod.id) == volume.token else { return .reportEmpty }
        let members = pod.members(set.replicas, roles: set.roles)
        let silent = members.members.map(\.id).filter { record.token(of: $0) == nil }
        guard silent.isEmpty, !members.voters.isEmpty else {
            return .wait(
                "waits for \(pod.names(of: silent)): an ensemble is founded only when all its pods "
                    + "have started with empty volumes" + set.adviceForRoll(about: pod))
        }
        if let source = set.wishes["restore-from"] {
            guard pod.id == members.voters.first else {
                return .wait("waits until the first pod has restored the backup")
            }
            return .restore(from: source, to: set.wishes["restore-to"])
        }
        return .found(members, founders: members.voters.compactMap(record.token))
    }

    /// Starts with the data of Apache ZooKeeper, which keeps no members with it, when no pod tells them.
    private static func resume(_ pod: Pod, _ volume: VolumeFacts, _ set: StatefulSet) -> PodStart {
        guard !volume.hasEpoch || set.replicas > 1 else {
            return .wait(
                "has the data of one of several servers, and alone it could lack writes. Set the replicas "
                    + "to their former number. If it ran alone, delete its file version-2/currentEpoch"
            )
        }
        let count = !volume.hasEpoch && pod.id == ServerID(1) ? 1 : set.replicas
        return .serve(
            members: pod.members(count, roles: set.roles), identity: volume.identity,
            isFounder: false)
    }

    private static func join(_ record: ClusterRecord, _ pod: Pod, _ volume: VolumeFacts) -> PodStart
    {
        if let identity = record.identity, volume.recovered.contains(identity) {
            return .switchHistory
        }
        guard volume.hasData, volume.identity != record.identity else {
            let isFounder = !volume.hasData && record.founders.contains(volume.token)
            return .serve(members: record.members, identity: record.identity, isFounder: isFounder)
        }
        if record.isRecovered { return .switchHistory }
        return .wait(
            "has the data of another ensemble than the ConfigMap \(pod.recordName) names. To keep that "
                + "data, restore the volumes of all pods, then: \(pod.kubectl) patch configmap "
                + "\(pod.recordName) -p '{\"data\":null}'. If you do not need it, delete the pod and its "
                + "PersistentVolumeClaims")
    }
}
