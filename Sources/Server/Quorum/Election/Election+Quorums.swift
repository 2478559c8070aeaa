import AviaryRecords

// What the votes so far prove.

extension Election {
    /// Returns whether a quorum of every governing configuration casts this vote.
    func agree(
        _ votes: [ServerID: Vote], on vote: Vote, _ context: PeerContext
    ) -> Bool {
        context.isQuorum(Set(votes.filter { $0.value.agrees(with: vote) }.keys))
    }

    /// Returns whether a quorum confirms the leader that `vote` names.
    ///
    /// A follower needs a quorum of the configuration in force only. The leader itself also needs
    /// one of the proposed configuration, and counts it.
    func follows(
        _ vote: Vote, by votes: [ServerID: Vote], _ context: PeerContext
    ) -> Bool {
        guard isLeader(vote, by: votes) else { return false }
        if vote.leader == me { return agree(votes, on: vote, context) }
        let servers = Set(votes.filter { $0.value.agrees(with: vote) }.keys)
        if hasQuorumOfItsList(vote, by: votes, context) { return true }
        return context.isQuorum(servers, of: context.committed)
            && context.isQuorumOfOtherLists(servers)
    }

    /// Returns whether the leader itself confirms that it leads.
    ///
    /// Votes of other servers alone could elect a leader that has died.
    private func isLeader(_ vote: Vote, by votes: [ServerID: Vote]) -> Bool {
        if vote.leader == me { return vote.round == round && initial.leader == me && mayVote }
        return votes[vote.leader]?.state == .leading
    }

    /// Returns whether this server and the voters that it hears looking are a quorum.
    func hearsQuorum(_ context: PeerContext) -> Bool { context.isQuorum(lookers.union([me])) }

    /// Returns the leader that the other voters have; nil if none is known.
    func leaderOfOthers(_ context: PeerContext) -> ServerID? {
        let votes = settled.filter { !lookers.contains($0.key) && $0.value.leader != me }
        return votes.values.filter { vote in
            let followers = votes.filter { $0.value.leader == vote.leader }.keys
            return !lookers.contains(vote.leader)
                && (vote.epoch > Int64(context.history.currentEpoch.rawValue)
                    || context.isQuorum(Set(followers).union([vote.leader])))
        }.map(\.leader).min()
    }

    /// Returns whether a server that was cut off may follow a leader on that leader's word alone.
    ///
    /// It may reach no other voter. The leader has counted a quorum, and needs one for its epoch too.
    /// But it may not know of another list that counts here.
    func believes(_ vote: Vote, from server: ServerID, _ context: PeerContext) -> Bool {
        context.outage.cutOffAt != nil && vote.state == .leading && vote.leader == server
            && vote.epoch >= Int64(context.history.currentEpoch.rawValue)
            && context.lists.others.isEmpty
    }
}
