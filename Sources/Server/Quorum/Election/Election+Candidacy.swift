import AviaryRecords

// A server that must not lead now sits out: it names no candidate of its own. It still votes for one
// with at least its own history. So the others can elect without it, exactly as if it had crashed.

extension Election {
    /// Returns the time until which this server sits out; nil if it may be a candidate now.
    func sitOutEnd(_ context: PeerContext) -> Int64? {
        if context.health.hasWrongTree { return .max }
        // The others would adopt its vote, and then could not reach it.
        if let since = context.outage.cutOffAt, context.now < since + context.syncTime,
            !hearsQuorum(context), context.fires(.isolatedServerSitsOut)
        {
            return since + context.syncTime
        }
        guard context.now < context.outage.sitsOutUntil else { return nil }
        let others = Set(context.everyVoter).subtracting(unreachable).subtracting([me])
        // After a second failure it also waits for a candidate that needs its vote.
        return context.isQuorum(others) || context.outage.failureCount > 1
            ? context.outage.sitsOutUntil : nil
    }

    /// Makes a server that has sat out a candidate, if it may be one now.
    mutating func standIfDue(_ context: PeerContext) {
        guard sitsOutUntil != nil else { return }
        sitsOutUntil = sitOutEnd(context)
        guard sitsOutUntil == nil, mayVote, context.committed.isVoter(me) else { return }
        initial.leader = me
        if proposal.leader == Vote.none.leader { propose(initial, context) }
    }

    /// Records whether a voter looks for a leader, and whether it sits out.
    mutating func noteLooker(_ vote: Vote, _ server: ServerID, _ context: PeerContext) {
        guard vote.state == .looking else {
            lookers.remove(server)
            return
        }
        lookers.insert(server)
        // A history can have an epoch, and no transaction yet.
        lastOfLookers[server] =
            vote.zxid == .zero ? Epoch(Int32(clamping: max(vote.epoch, 0))).start : vote.zxid
        standIfDue(context)
        guard context.knowsSigns, vote.leader == Vote.none.leader, vote.zxid >= .zero,
            sittingOut.insert(server).inserted
        else { return }
        // It may have missed our vote while it had a role.
        if vote.round == round { answer(server, round: round, context) }
    }
}
