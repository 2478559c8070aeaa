import AviaryMutants
package import AviaryRecords

// A leader has every committed transaction, unless a majority has lost its disks or has gone back to
// older ones. A learner that can prove such a loss says so, and its driver keeps the former files.

/// What a learner had when its leader began to synchronize it.
struct OwnHistory {
    let last: Zxid
    /// The last transaction that is known to be committed.
    let committed: Zxid
    /// The transaction after which the leader has ordered a cut; nil without such an order.
    let cutAfter: Zxid?
    /// Whether the leader says that an administrator has restored its database.
    let isReplacedOnPurpose: Bool

    init(_ history: History, order: QuorumPacket) {
        (last, committed) = (history.lastLogged, history.committed)
        cutAfter = order.kind == .truncate ? order.zxid : nil
        isReplacedOnPurpose = order.kind == .snapshot && order.data == QuorumPacket.restoreMark
    }

    /// Returns whether a leader of `epoch`, whose history ends with `end`, has another history.
    ///
    /// `getsProposals`: whether the leader has also sent what is not committed yet.
    func diverges(from end: Zxid, of epoch: Epoch, getsProposals: Bool) -> Bool {
        // Only this leader has proposed in its epoch, and it forgets nothing.
        if getsProposals, last.epoch == epoch, !last.isEpochStart, end < last,
            !Mutant.ownEpochCutSilently.isOn
        {
            return true
        }
        // Apache ZooKeeper's leader can order a cut before its latest commits, and send them again.
        let kept = committed.epoch < epoch ? cutAfter ?? end : end
        return kept < committed && !Mutant.commitsCutSilently.isOn
    }
}

extension Learner {
    /// Compares the histories at NEWLEADER; returns false if the synchronization must begin again.
    mutating func compareHistories(_ epoch: Epoch, _ context: inout PeerContext) -> Bool {
        let end = pending.last?.zxid ?? context.history.lastLogged
        // An observer master can be behind its observers. A backup keeps all histories anyway.
        guard let own = ownHistory.take(), keepsLog, master == leader,
            !context.isBackup(context.settings.myID),
            own.diverges(from: end, of: epoch, getsProposals: !isObserver)
        else { return true }
        context.effects.add(.keepDivergedHistory(last: own.last, isCut: own.cutAfter != nil))
        guard own.cutAfter != nil else { return true }
        // The transactions before the cut may differ from the leader's too, under the same zxids.
        context.history.forgetCommits()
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

    /// The zxid up to which the snapshot that arrives now must agree with this server's history.
    package var agreedThrough: Zxid {
        guard let own = learner?.ownHistory, !own.isReplacedOnPurpose,
            learner?.master == learner?.leader
        else { return .none }
        // A leader proposes only after all of the earlier epochs is committed.
        return max(own.committed, own.last.isEpochStart ? .zero : own.last.epoch.start)
    }
}

extension QuorumPacket {
    /// The data of SNAP, for a learner that has the history from before an administrator's restore.
    ///
    /// Apache ZooKeeper and earlier releases ignore it.
    static let restoreMark = Array("RESTORE".utf8)
}
