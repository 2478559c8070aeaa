import AviaryRecords

/// Why a terminating pod serves on.
///
/// Kubernetes rolls a StatefulSet whatever the state of its other pods is, and no disruption budget
/// guards a roll. But it waits for a pod within its grace period.
enum PodHold: Equatable {
    /// Without this pod there would be no quorum, because these voters are down or exit first.
    case quorum(missing: [ServerID])
    /// DNS may still give clients the former addresses of these pods.
    case names([ServerID])
    /// The next pod may have a release that does not know the secret between the servers.
    case secret

    func text(about pod: Pod, _ set: StatefulSet?) -> String {
        switch self {
        case .quorum(let missing):
            "\(pod.name) serves on for at most \(set?.graceSeconds ?? 0) s, and a roll waits: the quorum needs it until \(pod.names(of: missing)) "
                + "is back. If that pod needs the new template, set updateStrategy.rollingUpdate.partition=0, "
                + "and delete it. To accept an outage: \(pod.kubectl) delete pod \(pod.name) --grace-period=1"
        case .names(let ids):
            "\(pod.name) serves on until DNS has the new address of \(pod.names(of: ids))"
        case .secret:
            "\(pod.name) serves on for at most \(set?.graceSeconds ?? 0) s, until all members are up and have turned their secret off"
        }
    }
}

extension PodDuties {
    /// Whether waiting can avoid an outage: the others can be a quorum, and not all pods exit.
    var mayHold: Bool {
        let members = standing.members
        let others = members.voters.filter { $0 != pod.id }
        return hasOtherServers && members.isVoter(pod.id) && members.isQuorum(others)
            && others.contains { cluster.pods?[$0]?.isTerminating == false }
    }

    /// Returns why this pod must not exit yet; of several terminating pods, the highest goes first.
    func hold(synced: Set<ServerID>, now: Double) -> PodHold? {
        let others = standing.members.voters.filter { $0 != pod.id }
        let staying = others.filter {
            synced.contains($0)
                && ($0 < pod.id || isSurplus($0) || cluster.pods?[$0]?.isTerminating != true)
        }
        guard standing.members.isQuorum(staying) else {
            return .quorum(missing: others.filter { !staying.contains($0) })
        }
        if standing.isOpening { return .secret }
        let stale = staying.filter { cluster.mayBeStaleInDNS($0, at: now) }
        return cluster.dnsCacheSeconds > 0 && !stale.isEmpty ? .names(stale) : nil
    }
}
