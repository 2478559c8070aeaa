import AviaryRecords
import Messages

// A volume or a ConfigMap that was restored into another namespace or release still names the pods of
// the original. A server with these members would call them, so none starts before `aviary recover`.

extension Pod {
    /// Returns the host that these members have for this pod, if it is a pod of another StatefulSet.
    func original(in members: Membership?) -> String? {
        guard let member = members?.member(id) ?? members?.members.first else { return nil }
        let name = member.quorum.host.description
        // A pod is POD.SERVICE, or POD.SERVICE.NAMESPACE.svc with any domain.
        let stored = name.split(separator: ".")
        let isOfPod = stored.count == 2 || stored.count > 3 && stored[3] == "svc"
        guard isOfPod, stored[0].hasSuffix("-\(member.id.rawValue - 1)") else { return nil }
        let own = host(of: member.id).split(separator: ".")
        return zip(stored, own).prefix(3).allSatisfy { $0.0 == $0.1 } ? nil : name
    }

    /// Returns the pod whose copy begins the new ensemble; nil while a pod may have data of its own.
    func bestCopy(_ record: ClusterRecord, replicas: Int) -> ServerID? {
        var best: (id: ServerID, last: Zxid)?
        for id in members(replicas, roles: nil).members.map(\.id) {
            switch record.reports[id] {
            case .copy(let last)?: if last > (best?.last ?? .none) { best = (id, last) }
            case .empty?: break
            case .data?, nil: return nil
            }
        }
        return best?.id
    }

    /// Says what the user can do with a copy; the text follows the name of the pod.
    func advice(forCopyOf original: String, best: ServerID?) -> Message {
        let start = Message("has a copy of the volume of \(original), and starts no server. ")
        guard let best else {
            return start
                ++ Message(
                    "It waits until all pods run with copied or empty volumes. Only if it should join pods "
                        + "that have their own data, delete this pod and its PersistentVolumeClaims"
                )
        }
        return start
            ++ "To begin a separate ensemble with the copy: \(kubectl) exec \(name(of: best)) -- "
            ++ "\(run: .recover, "--accept-loss")"
    }

    /// The command with this pod's namespace, because the original has pods of the same names.
    var kubectl: String {
        let labels = host(of: id).split(separator: ".")
        return labels.count > 2 ? "kubectl -n \(labels[2])" : "kubectl"
    }
}

extension PodStart {
    /// Returns the next step if the volume or the record is a copy, and else nil.
    static func decide(copy pod: Pod, _ volume: VolumeFacts, _ cluster: ClusterState) -> PodStart? {
        let ofRecord = pod.original(in: cluster.record?.members)
        let ofVolume = volume.hasData ? pod.original(in: volume.members) : nil
        guard let original = ofVolume ?? ofRecord else { return nil }
        guard let record = cluster.record, let set = cluster.set else {
            return .wait("has a copy of the data of \(original), and waits for the API server")
        }
        if ofRecord == nil, record.isRecovered, record.identity != volume.identity { return nil }
        guard ofVolume != nil else {
            if !volume.hasData, record.token(of: pod.id) != volume.token { return .reportEmpty }
            return .wait(
                "starts no server: the ConfigMap is a copy, and names \(original). If no pod has a copied "
                    + "volume: \(pod.kubectl) patch configmap \(pod.recordName) -p '{\"data\":null}'"
            )
        }
        guard let last = volume.lastOfCopy, record.reports[pod.id] == .copy(last: last) else {
            return .reportCopy
        }
        let best = pod.bestCopy(record, replicas: set.replicas)
        return .wait(pod.advice(forCopyOf: original, best: best).plainText)
    }
}
