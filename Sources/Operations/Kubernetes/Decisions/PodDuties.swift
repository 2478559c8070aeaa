import AviaryRecords
import Messages
import ServerDriver

/// What a pod must do while its server runs.
struct PodDuties {
    let pod: Pod
    let standing: ServerControl.Standing
    let cluster: ClusterState

    private var members: Membership { standing.members }

    /// Whether the ensemble has agreed that this server is a member.
    private var isMember: Bool { members.version > 0 && members.member(pod.id) != nil }

    /// Whether the user has scaled this pod away; zero replicas only stop the ensemble.
    func isSurplus(_ id: ServerID) -> Bool {
        cluster.set.map { $0.replicas > 0 && id.rawValue > $0.replicas } ?? false
    }

    /// Whether the pods may change the members and hand over, because all of them can.
    var isManaged: Bool { cluster.record?.isManaged == true || cluster.set?.isRolling == false }

    /// Why the pod is not ready although its server may serve.
    ///
    /// A disruption budget counts ready pods, so a pod must not be ready before it is a member.
    var objection: String? {
        cluster.record?.isManaged == true && !isMember
            ? "it is no member of the ensemble" : nil
    }

    /// Whether the server must start again, because the record is about another history.
    func mustRestart(from identity: String?, hasData: Bool) -> Bool {
        guard let record = cluster.record else { return false }
        guard record.members != nil else { return !hasData && cluster.set?.isRolling == false }
        return record.identity != identity
    }

    // MARK: The members

    /// The members that the number of replicas asks for; nil if they must stay as they are.
    var goal: Membership? {
        guard cluster.isCurrent, isManaged, let set = cluster.set, set.replicas > 0, obstacle == nil
        else { return nil }
        var goal = pod.members(set.replicas, roles: set.roles)
        // Members keep their addresses, however those are written.
        goal.members = goal.members.map { wanted in
            var member = members.member(wanted.id) ?? wanted
            member.role = wanted.role
            return member
        }
        return goal
    }

    /// Why the members cannot follow the number of replicas.
    var obstacle: String? {
        guard let set = cluster.set, let roles = set.roles, roles.isHierarchical, set.replicas > 0,
            roles.members.count != set.replicas
        else { return nil }
        return "the groups are for \(roles.members.count) servers, so the members stay. To have "
            + "\(set.replicas), change the spec and render it again"
    }

    /// Whether members should leave only after the roll, because fewer than three cannot restart
    /// without an outage.
    var shrinksAfterRoll: Bool {
        guard let set = cluster.set else { return false }
        return set.isRolling && set.replicas < 3 && members.voters.count >= 3
    }

    /// Whether the leader has steps to take, or the record is behind.
    func hasWork(for goal: Membership) -> Bool {
        guard goal.lines == members.lines else { return true }
        guard let record = cluster.record, record.members != nil else { return false }
        return record.members?.lines != members.lines || !record.isManaged
            || !record.founders.isEmpty || record.isRecovered
    }

    // MARK: The end of the pod

    /// Whether a terminating pod must go on until the leader has removed it.
    ///
    /// Only the number of replicas tells a removal from a stop.
    var awaitsRemoval: Bool {
        isSurplus(pod.id) && isManaged && obstacle == nil
            && (isMember || cluster.record?.members?.member(pod.id) != nil)
    }

    /// Whether clients can move to other servers while a terminating pod leaves the service.
    var hasOtherServers: Bool {
        cluster.set?.replicas != 0 && members.members.contains { $0.id != pod.id }
    }

    /// Returns the next leader among the servers that are up to date.
    ///
    /// A roll goes from the highest ordinal to the lowest. So the highest one has restarted already, and
    /// else the lowest one is the last to restart.
    func successor(among synced: Set<ServerID>) -> ServerID? {
        let voters = members.voters.filter { $0 != pod.id && synced.contains($0) }
        let staying = voters.filter { cluster.pods?[$0]?.isTerminating != true && !isSurplus($0) }
        if let last = staying.last, last > pod.id { return last }
        return staying.first ?? voters.first(where: isSurplus)
    }

    // MARK: Without a leader

    /// Whether all data has ended with its pods, as the user has chosen; then a new ensemble begins.
    var beginsAnew: Bool {
        guard pod.hasTemporaryVolume, let record = cluster.record, let set = cluster.set else {
            return false
        }
        return record.founders.isEmpty && set.replicas > 0
            && pod.members(set.replicas, roles: nil).voters.allSatisfy(record.empty.contains)
    }

    /// Says what this pod sees of the other voters.
    private func sight(of voters: [ServerID]) -> String {
        let others = voters.filter { $0 != pod.id }
        let ready = others.filter { cluster.pods?[$0]?.isReady == true }
        if cluster.isCurrent, ready.count * 2 > voters.count {
            return
                "\(pod.name) has no leader, although \(pod.names(of: ready)) are ready. It still loads their data, "
                + "or its TLS, its logins or the network keep it out: \(pod.kubectl) logs \(pod.name)"
        }
        let absent = others.filter { cluster.pods?[$0]?.isTerminating != false }
        let seen =
            if !cluster.isCurrent {
                "\(pod.name) cannot ask the API server about them"
            } else if absent.isEmpty {
                "All have an address, so their logs say why they do not agree"
            } else { "Pending or terminating: \(pod.names(of: absent))" }
        return "No quorum: a majority of \(pod.names(of: voters)) must run with their data. \(seen)"
    }

    /// Why there is no leader, and what the user can do.
    var leaderlessReason: Message {
        let known = members.version > 0 ? members : cluster.record?.members ?? members
        let voters = known.voters
        if !known.isQuorum(voters.filter { !isSurplus($0) }) {
            let count = known.members.last?.id.rawValue ?? 0
            return Message(
                "No quorum: \(pod.names(of: voters.filter(isSurplus))) stopped while they were members. "
                    + "Set the replicas to \(count) again, and lower them when all pods are ready")
        }
        guard let record = cluster.record, record.hasLostMajority(of: known) else {
            return Message(sight(of: voters) + (cluster.set?.adviceForRoll(about: pod) ?? ""))
        }
        let lost = "No quorum: the volumes of \(pod.names(of: record.empty)) are empty. "
        guard let best = record.longestHistory else {
            return Message(lost)
                ++ "No pod has reported data. With a backup: \(run: .recover, "--also", "DIR")"
        }
        return Message(lost)
            ++ "To go on with the data that is left: kubectl exec \(pod.name(of: best)) -- "
            ++ "\(run: .recover, "--plan")"
    }
}

extension ClusterRecord {
    /// Whether the voters that may have data are too few to elect a leader.
    func hasLostMajority(of members: Membership) -> Bool {
        !members.isQuorum(members.voters.filter { token(of: $0) == nil })
    }

    /// The pod that has reported the latest transaction; the lowest one if several have.
    var longestHistory: ServerID? {
        let histories = reports.compactMap { id, report -> (Zxid, Int64)? in
            if case .data(let last) = report { (last, -id.rawValue) } else { nil }
        }
        return histories.max { $0 < $1 }.map { ServerID(-$0.1) }
    }
}
