package import AviaryRecords

// Servers without data do not vote, so no leader comes if they are needed for a majority. That protects
// the writes on disks that are only away. If those disks are lost, an operator ends the wait.

/// An election that fails only because some voters have no data.
package struct EmptyVoters: Equatable, Sendable {
    /// The running voters without data.
    package let empty: [ServerID]
    /// The running voters with data.
    package let filled: [ServerID]
    /// The voters that this server has not heard.
    package let absent: [ServerID]
    /// The running voter with the most data; nil if this server has none, and does not compare votes.
    package let best: ServerID?
}

extension QuorumPeer {
    /// The servers of such an election; nil in every other state.
    package var emptyVoters: EmptyVoters? {
        // A server that has rejected its history must not be offered as the one to continue with.
        guard !context.health.hasWrongTree else { return nil }
        guard activity == .electing, election.leaderOfOthers(context) == nil else { return nil }
        let me = settings.myID
        let running = election.lookers.intersection(election.lastOfLookers.keys).union([me])
        var empty = running.filter { election.lastOfLookers[$0] ?? .zero < .zero }
        if !context.history.hasDatabase { empty.insert(me) }
        let filled = running.subtracting(empty)
        // In a new ensemble, some servers begin their empty history before the others.
        guard !filled.isEmpty, !context.isQuorum(filled), context.isQuorum(running),
            max(context.history.lastLogged, context.history.currentEpoch.start) > .zero
                || filled.contains(where: { election.lastOfLookers[$0] ?? .zero > .zero })
        else { return nil }
        let best = election.proposal.leader == Vote.none.leader ? me : election.proposal.leader
        return EmptyVoters(
            empty: empty.sorted(), filled: filled.sorted(),
            absent: Set(context.everyVoter).subtracting(running).sorted(),
            best: empty.contains(me) ? nil : best)
    }

    /// Lets the empty voters vote for this server; returns false if it does not wait for them.
    package mutating func inviteEmptyVoters(now: Int64) -> Bool {
        context.now = now
        guard let voters = emptyVoters, voters.best == settings.myID else { return false }
        let invitation = VoterMessage.invitation(
            context.history.currentEpoch, context.history.lastLogged)
        for server in voters.empty { mesh.send(frame: invitation.frame, to: server, &context) }
        return true
    }

    /// Handles the invitation of a server with this history; an empty one is that of a `FirstStart`.
    mutating func invited(by server: ServerID, _ epoch: Epoch, _ last: Zxid) {
        guard activity == .electing, !context.history.hasDatabase,
            context.committed.isVoter(server)
        else { return }
        guard max(last, epoch.start) > .zero else { return consentToFirstStart() }
        // With its epoch and an empty history, this server could win an election.
        guard context.history.currentEpoch == .zero else {
            return context.warn(
                "This server cannot vote for server \(server), because it has a part of its former"
                    + " files. Stop it, move its version-2 folders away, and start it")
        }
        context.warn(
            "An operator has accepted the data of server \(server), which ends with \(last). This"
                + " server votes for it, although it has no data itself")
        election.backed = Vote(
            leader: server, zxid: last, epoch: Int64(epoch.rawValue), round: 0, state: .looking,
            version: Notification.version)
        election.mayBegin = true
    }
}
