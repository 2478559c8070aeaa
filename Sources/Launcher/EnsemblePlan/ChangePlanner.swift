package import AviaryRecords
import Configuration
package import Messages

/// The planner's decision about the next step.
package enum ChangeDecision: Equatable, Sendable {
    /// Take this step, then observe the ensemble again before anything else.
    case step(ChangeStep)
    /// No step is possible or safe: the reason, and the command to type.
    case blocked(reason: String, advice: Message)
    /// The ensemble matches the goal.
    case done
}

/// Decides on the next step from the observed state and the goal alone.
///
/// The planner has no memory. So an interrupted change needs no record of its progress: the next
/// run observes the ensemble and gets the right next step. The order of the rules makes the change
/// safe:
///
/// 1. Members that stay are started and up to date before anything is removed, unless they are
///    absent.
/// 2. Servers that do not know the operator's credential restart: they would refuse all later
///    steps. So do servers whose settings lock the launcher out.
/// 3. After a server has left, a write confirms the new members, the server is stopped, and its
///    files are moved away. A successor takes over its client port. Only then the next server
///    leaves.
/// 4. Servers join one by one, each only when it is up to date.
/// 5. Servers leave, change and restart one by one: stopped servers first, the leader last, and
///    only after another server has taken over.
package struct ChangePlanner: Sendable {
    package let view: EnsembleView
    package let goal: ChangeGoal
    package let committed: Membership

    /// Returns the next step.
    package static func decide(_ view: EnsembleView, _ goal: ChangeGoal) -> ChangeDecision {
        guard let committed = view.committed, view.leader != nil else {
            // Without a quorum every member is needed, also those that leave later.
            let sleeping = view.servers.first { server in
                let isMember = view.committed.map { $0.member(server.id) != nil } ?? true
                return !server.isRunning && server.files == .member && isMember
                    && !goal.leaves(server)
            }
            return .step(sleeping.map { .start($0.id) } ?? .awaitQuorum)
        }
        let reachable = goal.usingInterimPorts(in: committed).adoptingClientHosts(of: committed)
        return ChangePlanner(view: view, goal: reachable, committed: committed).decide()
    }

    private func decide() -> ChangeDecision {
        let stages = [
            bringBack, admitOperator, endLockout, finishLeaving, requireLogin, replaceHierarchy,
            takeOverPorts, join, leaveOrChange, restart,
        ]
        for stage in stages {
            if let decision = stage() { return decision }
        }
        return .done
    }

    // MARK: 1. Start the members that stay

    private func bringBack() -> ChangeDecision? {
        let staying = committed.members.filter {
            goal.members.member($0.id) != nil && !(view.server($0.id).map(goal.leaves) ?? false)
        }
        // Its old address can be the reason why a server does not run.
        for id in moved where !view.isRunning(id) && !ChangeMutant.startBeforeMove.isOn {
            guard let wanted = goal.members.member(id), !committed.isHierarchical,
                case .step(let step) = change(id, to: wanted)
            else { continue }
            return .step(step)
        }
        if let id = staying.map(\.id).first(where: { !view.isRunning($0) }) {
            switch view.server(id)?.files ?? .none {
            case .member, .joiner: return .step(.start(id))
            case .none, .former: return .step(.startJoiner(id))
            }
        }
        return staying.map(\.id).first { !view.isSynced($0) }.map { awaitSync($0) }
    }

    /// Waits until a server has caught up.
    ///
    /// A paused server cannot catch up by itself.
    private func awaitSync(_ id: ServerID) -> ChangeDecision {
        guard view.server(id)?.isPaused ?? false else { return .step(.awaitSync(id)) }
        return .blocked(
            reason: "server \(id) is paused, so it cannot catch up with the leader",
            advice: "\(run: .resume, id), and then repeat your command")
    }

    // MARK: 2. Make the operator's credential known

    private func admitOperator() -> ChangeDecision? {
        let decision = restart(where: \.isOperatorUnknown)
        // The usual advice, more members, would not help: servers refuse them without the
        // credential.
        guard case .blocked(let reason, _) = decision else { return decision }
        return .blocked(
            reason: reason + ". It needs the restart to learn the administrator's new password",
            advice: "To let clients wait, repeat your command with --accept-outage")
    }

    // MARK: 3. Stop the servers that have left

    private func finishLeaving() -> ChangeDecision? {
        let former = view.servers.filter {
            committed.member($0.id) == nil && goal.members.member($0.id) == nil
        }
        if let running = former.first(where: { $0.isRunning }) {
            // A committed configuration is not active yet. Only a write that commits afterwards
            // proves that no server counts on the leaving one. A launcher without a session has the
            // configuration from a quorum of its members instead, which all report it as active.
            guard view.confirmedVersion == committed.version || view.lockout != nil else {
                return .step(.confirm)
            }
            return .step(.stop(running.id))
        }
        return former.first.map { .step(.retire($0.id)) }
    }

    // MARK: 4. Let up-to-date servers join

    private func join() -> ChangeDecision? {
        let joiners = goal.members.members.filter { committed.member($0.id) == nil }
        // A server whose address belongs to another member waits until that member has left or
        // moved.
        let free = joiners.filter { joiner in
            !committed.members.contains { $0.id != joiner.id && $0.collides(with: joiner) }
        }
        if let decision = prepare(free.map(\.id)) { return decision }
        // Additions and removals alternate, so that there is never more than one extra participant.
        let isFull = committed.voters.count > goal.members.voters.count
        let canShrink = !leaving.isEmpty || !demoted.isEmpty
        if isFull || ChangeMutant.leaveBeforeJoin.isOn, canShrink { return nil }
        if let next = free.first { return .step(.add(next)) }
        // A vote for a server that is down lowers the number that may fail, so the others come first.
        let id = promoted.first(where: view.isSynced) ?? promoted.first
        guard let id, let next = goal.members.member(id) else { return nil }
        return promote(next)
    }

    private func prepare(_ joiners: [ServerID]) -> ChangeDecision? {
        if let id = joiners.first(where: { !view.isRunning($0) }) {
            return .step(.startJoiner(id))
        }
        return joiners.first { !view.isSynced($0) }.map { awaitSync($0) }
    }

    /// Makes an observer a participant.
    ///
    /// An observer does not count as up to date for the new configuration. If the other servers are
    /// too few, it leaves and joins again as a follower without a vote.
    private func promote(_ member: Member) -> ChangeDecision {
        let next = after(replacing: member)
        let others = view.synced.subtracting([member.id])
        let margin = QuorumMargin(next, synced: others)
        if margin.mayFail != nil { return .step(.change(member)) }
        // A server that is down would leave, and not come back.
        guard view.isSynced(member.id) else { return tooFew(.change(member), margin) }
        return .step(.remove(member.id))
    }

    // MARK: 5. Remove, change and restart servers

    private func leaveOrChange() -> ChangeDecision? {
        let all = inOrder(leaving + demoted + moved, newestFirst: isShrinking && !leaving.isEmpty)
        // A server whose new address belongs to another member waits until that one has gone.
        let free = all.first { id in
            guard let wanted = goal.members.member(id) else { return true }
            return !committed.members.contains { $0.id != id && $0.collides(with: wanted) }
        }
        guard let id = free ?? all.first else { return explainWaiting() }
        guard let wanted = goal.members.member(id) else { return leave(id) }
        return change(id, to: wanted)
    }

    private func leave(_ id: ServerID) -> ChangeDecision {
        var next = committed
        next.members.removeAll { $0.id == id }
        guard !next.voters.isEmpty else {
            return .blocked(
                reason: "server \(id) is the last participant",
                advice:
                    "\(run: .add), then repeat your command; or remove the ensemble: "
                    ++ "\(run: .down, "--purge")")
        }
        let margin = QuorumMargin(next, synced: view.synced)
        guard margin.mayFail != nil else { return tooFew(.remove(id), margin) }
        return .step(.remove(id))
    }

    func change(_ id: ServerID, to wanted: Member) -> ChangeDecision {
        guard committed.member(id)?.further.isEmpty ?? true else {
            return .blocked(
                reason:
                    "server \(id) has several addresses, and a spec has only one for each server, "
                    + "so this change would remove the others",
                advice: "\(run: .cli), and its command reconfig, which supports several addresses")
        }
        let next = after(replacing: wanted)
        guard !next.voters.isEmpty else {
            return .blocked(
                reason: "server \(id) is the last participant",
                advice: "\(run: .add), and then repeat your command")
        }
        if let other = next.members.first(where: { $0.id != id && $0.collides(with: wanted) }) {
            return .blocked(
                reason: "the new address of server \(id) belongs to server \(other.id)",
                advice:
                    "\(run: .apply, "SPEC") with other ports for one of them, and then the "
                    ++ "same again")
        }
        let during = QuorumMargin(next, synced: synced(during: .change(wanted)))
        guard during.mayFail != nil || goal.isOutageAccepted else {
            return tooFew(.change(wanted), during)
        }
        return .step(.change(wanted))
    }

    /// Returns the obstacle if a server must join but no server leaves or moves to free its
    /// address.
    private func explainWaiting() -> ChangeDecision? {
        guard
            let waiting = goal.members.members.first(where: { committed.member($0.id) == nil })
        else { return nil }
        return .blocked(
            reason: "the address of server \(waiting.id) belongs to another member",
            advice: "Give it other ports in the spec")
    }

    private func restart() -> ChangeDecision? { restart { _ in true } }

    func restart(where isMeant: (ObservedServer) -> Bool) -> ChangeDecision? {
        let outdated = view.servers.filter {
            !$0.isCurrent && committed.member($0.id) != nil && isMeant($0) && !goal.leaves($0)
        }
        guard let id = inOrder(outdated.map(\.id)).first else { return nil }
        if view.server(id)?.canReload == true { return .step(.reload(id)) }
        let during = QuorumMargin(committed, synced: synced(during: .restart(id)))
        guard during.mayFail != nil || goal.isOutageAccepted else {
            return tooFew(.restart(id), during)
        }
        if goal.handsOver, id == view.leader, let successor = successor(of: id) {
            return .step(.handOver(from: id, to: successor))
        }
        return .step(.restart(id))
    }

    /// Returns the leader for the time when `id` restarts: if possible a voter that has already
    /// restarted.
    private func successor(of id: ServerID) -> ServerID? {
        // Elections avoid a server of weight 0 too.
        let heirs = committed.voters.filter {
            $0 != id && view.isSynced($0) && committed.weights[$0] != 0
        }
        return heirs.last { view.server($0)?.isCurrent ?? false } ?? heirs.last
    }

    private func tooFew(_ step: ChangeStep, _ margin: QuorumMargin) -> ChangeDecision {
        if committed.voters.count < 3 {
            let growth: Message =
                view.servers.contains(where: \.isElsewhere)
                ? ""
                : goal.canScale
                    ? "\(run: .scale, "3"), and then repeat your command. "
                    : "\(run: .apply, "SPEC") with three servers, and then repeat your command. "
            return .blocked(
                reason: committed.voters.count == 1
                    ? "server \(committed.voters[0]) is the only voting server: clients would wait "
                        + "while you \(step.text)"
                    : "there are only 2 voting servers, and both are needed: clients would wait "
                        + "while you \(step.text)",
                advice:
                    "\(growth)To let clients wait, repeat your command with --accept-outage")
        }
        let stopped = view.servers.filter(goal.leaves).map { String($0.id.rawValue) }
        guard stopped.isEmpty else {
            let ids = stopped.joined(separator: " ")
            return .blocked(
                reason:
                    "to \(step.text) would leave too few servers for clients while server \(ids) "
                    + "is stopped: \(margin.text)",
                advice: goal.absent.isEmpty
                    ? "\(run: .start, ids), and then repeat your command"
                    : "\(run: .doctor), which says how to bring it back; then repeat your command")
        }
        return .blocked(
            reason: "to \(step.text) would leave too few servers for clients: \(margin.text)",
            advice:
                "\(run: .status), and start the servers that are missing. To let "
                ++ "clients wait, repeat your command with --accept-outage")
    }
}
