package import AviaryRecords

// A learner that finds another history at its leader rejects its own. It asks for the whole database, and its
// driver keeps the former files.

extension Learner {
    /// Whether the end of the leader's history says anything about this one.
    ///
    /// An observer master can be behind its observers. A backup keeps all histories anyway.
    private func comparesEnds(_ context: PeerContext) -> Bool {
        keepsLog && master == leader && !context.isBackup(context.settings.myID)
    }

    /// Looks at the leader's first order; returns false if the synchronization must begin again.
    mutating func compareHistories(
        before order: QuorumPacket, _ epoch: Epoch, _ context: inout PeerContext
    ) -> Bool {
        let found = HistoryComparison(
            context.history, order: order, epoch: epoch, isFromLeader: master == leader)
        (histories, context.historyProof) = (found, found.proof)
        if found.proof == .diverged || comparesEnds(context) && found.cutsCommits(under: epoch) {
            rejectHistory(through: found.last, &context)
        }
        // The transactions of a DIFF would continue the wrong tree.
        return order.kind == .snapshot || !context.health.hasWrongTree
            || askForWholeDatabase(epoch, &context)
    }

    /// Returns whether the histories diverge, if the leader sends no more than it has sent.
    func divergesSoFar(_ epoch: Epoch, _ context: PeerContext) -> Bool {
        guard let histories, comparesEnds(context) else { return false }
        return histories.diverges(
            from: lastReceived(context), of: epoch, getsProposals: !isObserver)
    }

    /// Compares the histories at NEWLEADER; returns false if the synchronization must begin again.
    mutating func compareHistories(_ epoch: Epoch, _ context: inout PeerContext) -> Bool {
        let diverges = divergesSoFar(epoch, context)
        guard let found = histories.take(), diverges else { return true }
        rejectHistory(through: found.last, &context)
        // The transactions before the cut may differ from the leader's too, under the same zxids.
        return mustSaveSnapshot || askForWholeDatabase(epoch, &context)
    }

    private func rejectHistory(through last: Zxid, _ context: inout PeerContext) {
        guard !exchange(&context.health.hasWrongTree, with: true), keepsLog else { return }
        context.effects.add(.keepDivergedHistory(last: last))
    }

    private mutating func askForWholeDatabase(_ epoch: Epoch, _ context: inout PeerContext) -> Bool
    {
        wholeDatabaseWanted = epoch
        redial(&context)
        return false
    }
}

extension QuorumPeer {
    /// The last transaction that this server has seen committed; nil while it serves no clients.
    ///
    /// The getter is `mutating` for the same reason as `nextDeadline`.
    package var lastSeenCommit: Zxid? {
        mutating get { context.role == .looking ? nil : context.history.delivered }
    }

    /// The marks of the whole log.
    package var marks: EpochMarks { context.history.marks }

    /// What the leader has proved about the history that `truncateLog` or `saveSnapshot` changes now.
    package var historyProof: HistoryProof { context.historyProof }

    /// Whether this server writes its history to its disk; an observer may run without.
    package var keepsLog: Bool { learner?.keepsLog ?? true }

    /// The zxid up to which the snapshot that arrives now must agree with this server's history.
    ///
    /// It is `Zxid.none` if the trees need no comparison.
    package var agreedThrough: Zxid {
        guard let own = learner?.histories, own.proof == .unknown, !own.leader.isRestored,
            learner?.master == learner?.leader
        else { return .none }
        // A leader proposes only after all of the earlier epochs is committed.
        return max(own.committed, own.last.isEpochStart ? .zero : own.last.epoch.start)
    }
}
