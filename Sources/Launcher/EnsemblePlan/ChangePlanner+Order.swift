package import AviaryRecords
import Configuration
import Messages

// The servers that leave, change and move, their order, and the servers that are absent meanwhile.

extension ChangePlanner {
    /// Members that the goal does not contain.
    package var leaving: [ServerID] {
        committed.members.map(\.id).filter { goal.members.member($0) == nil }
    }

    /// Participants that the goal makes observers.
    package var demoted: [ServerID] {
        committed.voters.filter { goal.members.member($0)?.role == .observer }
    }

    /// Observers that the goal makes participants.
    package var promoted: [ServerID] {
        committed.observers.filter { goal.members.member($0)?.role == .participant }
    }

    /// Members that keep their role and get other addresses.
    package var moved: [ServerID] {
        committed.members.filter { member in
            guard let wanted = goal.members.member(member.id) else { return false }
            return wanted != member && wanted.role == member.role
        }.map(\.id)
    }

    /// Whether servers only leave.
    ///
    /// Then the newest leave first. So an interrupted change has not removed a server that a later,
    /// larger number would keep.
    package var isShrinking: Bool {
        goal.members.members.allSatisfy { committed.member($0.id) != nil }
    }

    /// Sorts servers: those that are not up to date first, then observers, then participants, the
    /// leader last.
    package func inOrder(_ ids: [ServerID], newestFirst: Bool = false) -> [ServerID] {
        func rank(_ id: ServerID) -> Int {
            if id == view.leader { return 3 }
            if !view.isSynced(id) { return 0 }
            return committed.isVoter(id) ? 2 : 1
        }
        let sign: Int64 = newestFirst ? -1 : 1
        return ids.sorted { (rank($0), $0.rawValue * sign) < (rank($1), $1.rawValue * sign) }
    }

    /// Returns the committed configuration with `member` in place of the one with the same id.
    package func after(replacing member: Member) -> Membership {
        var next = committed
        next.members.removeAll { $0.id == member.id }
        next.members.append(member)
        next.members.sort { $0.id < $1.id }
        return next
    }

    /// Returns the servers that are up to date during a step; a server that restarts or moves is
    /// absent.
    package func synced(during step: ChangeStep) -> Set<ServerID> {
        switch step {
        case .restart(let id): return view.synced.subtracting([id])
        case .change(let member):
            let old = committed.member(member.id)
            let isSamePlace = old?.quorum == member.quorum && old?.election == member.election
            let staysVoter = old?.role == .participant && member.role == .participant
            return isSamePlace && staysVoter
                ? view.synced : view.synced.subtracting([member.id])
        case .replaceAll(let members):
            let away = committed.members.filter { old in
                guard let new = members.member(old.id) else { return false }
                return new.quorum != old.quorum || new.election != old.election
                    || new.role != old.role
            }
            return view.synced.subtracting(away.map(\.id))
        default: return view.synced
        }
    }

    /// Changes groups and weights all at once, when all joining servers are up to date.
    package func replaceHierarchy() -> ChangeDecision? {
        let wanted = goal.members
        guard wanted.isHierarchical || committed.isHierarchical else { return nil }
        let isSame =
            wanted.members == committed.members && wanted.groups == committed.groups
            && wanted.weights == committed.weights
        guard !isSame else { return nil }
        let joiners = wanted.members.map(\.id).filter { committed.member($0) == nil }
        if let id = joiners.first(where: { !view.isRunning($0) }) {
            return .step(.startJoiner(id))
        }
        if let id = joiners.first(where: { !view.isSynced($0) }) { return .step(.awaitSync(id)) }
        guard QuorumMargin(wanted, synced: view.synced).mayFail != nil else {
            return .blocked(
                reason: "too few servers of the new groups are up to date",
                advice: "\(run: .status), and start the servers that are missing")
        }
        let step = ChangeStep.replaceAll(wanted)
        if QuorumMargin(wanted, synced: synced(during: step)).mayFail != nil { return .step(step) }
        // Too many servers would be absent at the same time: move them one by one.
        if let one = moveOne() { return .step(one) }
        guard goal.isOutageAccepted else {
            return .blocked(
                reason: "to \(step.text) would move too many servers at once: clients would wait",
                advice:
                    "\(run: .apply, "SPEC") with one moved server at a time. To let "
                    ++ "clients wait, repeat your command with --accept-outage")
        }
        return .step(step)
    }

    /// Returns the step that moves one server and keeps all groups and weights, if the others form
    /// a quorum.
    private func moveOne() -> ChangeStep? {
        for id in inOrder(moved) {
            guard let wanted = goal.members.member(id) else { continue }
            let next = after(replacing: wanted)
            let collides = next.members.contains { $0.id != id && $0.collides(with: wanted) }
            let step = ChangeStep.replaceAll(next)
            if !collides, QuorumMargin(next, synced: synced(during: step)).mayFail != nil {
                return step
            }
        }
        return nil
    }
}

extension Member {
    /// Whether both members would listen on the same port of the same host.
    package func collides(with other: Member) -> Bool {
        guard quorum.host == other.quorum.host else { return false }
        func ports(_ member: Member) -> Set<UInt16> {
            Set([member.quorum.port, member.election.port, member.client?.port ?? 0])
        }
        return !ports(self).isDisjoint(with: ports(other).subtracting([0]))
    }
}
