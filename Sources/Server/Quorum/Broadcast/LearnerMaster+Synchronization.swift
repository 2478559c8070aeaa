import AviaryMutants
import AviaryRecords

// Synchronization: every learner gets the leader's history before it counts for a quorum.

extension LearnerMaster {
    /// Sends the history that a learner lacks, and then NEWLEADER.
    ///
    /// Live proposals follow.
    ///
    /// Choosing the history and registering the learner happen in one step, so no proposal and no
    /// commit can fall between the two.
    mutating func synchronize(at index: Int, _ context: inout PeerContext) {
        let learner = learners[index]
        if learner.holdsConnections, !Mutant.formerLeaderReloads.isOn,
            let kept = context.history.lastKept(before: learner.lastLogged)
        {
            learners[index].truncation = kept
        }
        var plan = SynchronizationPlan(
            for: learners[index].truncation ?? learner.lastLogged, history: context.history,
            includesTail: !isEstablished,
            readsLog: mayReadLog(for: learners[index].server, context))
        if context.settings.sendsSnapshotsOnly {
            plan = .snapshot(context.history, !isEstablished)
        }
        guard hasRoom(for: plan, at: index, context) else {
            note("Too many observers are synchronizing; refusing the link", index, &context)
            return drop(learners[index].link, &context)
        }
        if case .readLog(let zxid) = plan.order {
            beginReadingLog(through: zxid, at: index, &context)
        } else {
            order(plan, at: index, &context)
            sendRest(plan.proposals, at: index, &context)
        }
    }

    /// Returns whether another observer may synchronize now.
    ///
    /// Voters never wait.
    private func hasRoom(
        for plan: SynchronizationPlan, at index: Int, _ context: PeerContext
    ) -> Bool {
        guard learners[index].kind == .observer else { return true }
        let isSnapshot = plan.order == .snapshot
        let others = learners.count {
            ($0.phase == .readingLog || $0.phase == .synchronizing)
                && $0.getsSnapshot == isSnapshot
        }
        return others
            < (isSnapshot
                ? context.settings.snapshotSynchronizationsMax
                : context.settings.differenceSynchronizationsMax)
    }

    /// Tells a learner how it is going to be synchronized.
    mutating func order(
        _ plan: SynchronizationPlan, at index: Int, _ context: inout PeerContext
    ) {
        let link = learners[index].link
        switch plan.order {
        case .diff(let zxid):
            note("Sending DIFF up to \(zxid), \(plan.proposals.count) from memory", index, &context)
            beginDifference(through: zxid, at: index, &context)
        case .truncate(let zxid):
            note("Sending TRUNC to \(zxid)", index, &context)
            sendOrder(.truncate, zxid, at: index, &context)
        case .snapshot, .readLog:
            let zxid = context.history.delivered
            note("Sending snapshot at \(zxid)", index, &context)
            snapshotReceivers.remove(learners[index].server)
            learners[index].getsSnapshot = true
            sendOrder(.snapshot, zxid, at: index, &context)
            context.effects.add(.sendSnapshot(link, zxid: zxid))
        }
    }

    /// Tells a learner that transactions follow, and where it must cut its log first.
    func beginDifference(through zxid: Zxid, at index: Int, _ context: inout PeerContext) {
        let kept = learners[index].truncation
        sendOrder(kept == nil ? .diff : .truncate, kept ?? zxid, at: index, &context)
    }

    /// Sends DIFF, TRUNC or SNAP, with what the learner needs to compare the histories.
    private func sendOrder(
        _ kind: QuorumPacket.Kind, _ zxid: Zxid, at index: Int, _ context: inout PeerContext
    ) {
        let learner = learners[index]
        // Apache ZooKeeper does not read the data, and its `jute.maxbuffer` may be too small for it.
        let data = learner.readsSecureClients ? OrderData(for: learner.lastLogged, context) : nil
        context.effects.send(learner.link, QuorumPacket(kind, zxid: zxid, data: data?.bytes))
    }

    /// Handles another slice of a snapshot: the learner cannot answer before the last one.
    mutating func snapshotAdvanced(_ link: LinkID, now: Int64) {
        guard let index = learners.firstIndex(where: { $0.link == link }) else { return }
        learners[index].lastHeard = now
    }

    /// Logs how a learner is synchronized.
    func note(_ what: String, _ index: Int, _ context: inout PeerContext) {
        let learner = learners[index]
        context.note("\(what) to server \(learner.server), which has \(learner.lastLogged)")
    }

    /// Sends proposals, each with its commit.
    func sendCommitted(_ proposals: [Proposal], _ link: LinkID, _ context: inout PeerContext) {
        for proposal in proposals {
            context.effects.send(link, proposal.packet(.proposal))
            context.effects.send(link, .commit, proposal.zxid)
        }
    }

    /// Sends the end of the history and NEWLEADER, and registers the learner for live proposals.
    mutating func sendRest(
        _ proposals: [Proposal], at index: Int, _ context: inout PeerContext
    ) {
        guard let epoch else { return }
        let link = learners[index].link
        let offered =
            isEstablished || Mutant.proposedChangeNotOffered.isOn
            ? context.committed : context.lastSeen
        let text = Array(offered.text.utf8)
        let newLeader = QuorumPacket(.newLeader, zxid: epoch.start, data: text)
        if Mutant.newLeaderFirst.isOn { context.effects.send(link, newLeader) }
        sendCommitted(proposals, link, &context)
        if isEstablished, learners[index].kind == .follower {
            let tail = context.history.tail
            for place in 0..<tail.count {
                context.effects.send(link, tail[place].packet(.proposal))
            }
        }
        if !Mutant.newLeaderFirst.isOn { context.effects.send(link, newLeader) }
        learners[index].phase = .synchronizing
    }

    /// Sends UPTODATE, after everything that was committed.
    mutating func welcome(at index: Int, _ context: inout PeerContext) {
        // A follower passes on to its observers what its leader has said.
        let isExtended =
            if Self.self == ObserverMaster.self { context.leaderResolvesExtendedWrites } else {
                context.settings.resolvesExtendedWrites
            }
        var data = isExtended ? QuorumPacket.extendedWritesMark : nil
        var zxid = Zxid.none
        // The leader cannot tell a follower's clients from those of its observers.
        if Self.self == Leader.self, context.settings.logsSessionMoves {
            data = (data ?? []) + QuorumPacket.loggedMovesMark
            if learners[index].readsSecureClients, let moves = context.loggedMoves {
                zxid = moves.after.start
            }
        }
        context.effects.send(learners[index].link, QuorumPacket(.upToDate, zxid: zxid, data: data))
        learners[index].phase = .serving
        // The learner may have waited long for the quorum, so its silence counts from now.
        learners[index].lastHeard = context.now
    }
}

extension QuorumPacket {
    /// The data of UPTODATE from a leader that accepts extended writes.
    ///
    /// Apache ZooKeeper and earlier releases of Aviary send no data there, and ignore it.
    static let extendedWritesMark = Array("KEEP".utf8)
    /// The end of that data, from a leader that logs the moves of sessions.
    static let loggedMovesMark = Array("MOVE".utf8)
    /// The end of the data of ACKEPOCH, from a learner that holds client connections.
    static let holdingMark = Array("HOLD".utf8)
}

extension Proposal {
    /// Returns the proposal as a PROPOSAL or INFORM packet.
    func packet(_ kind: QuorumPacket.Kind) -> QuorumPacket {
        QuorumPacket(kind, zxid: zxid, data: bytes)
    }
}
