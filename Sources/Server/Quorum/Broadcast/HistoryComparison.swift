import AviaryJute
import AviaryMutants
import AviaryRecords

// A leader has every committed transaction, unless a majority has lost its disks or has gone back to
// older ones. So a learner compares the two histories before it changes its own.

/// What the marks prove about a learner's history and its leader's.
package enum HistoryProof: Equatable, Sendable {
    /// The leader has the learner's whole log.
    case contained
    /// The leader lacks only the end of the log, which the learner has not seen committed.
    case endMissing
    /// The leader has another history.
    case diverged
    /// The leader has sent no marks, or they do not reach back far enough.
    case unknown
}

/// The data of DIFF, TRUNC and SNAP; Apache ZooKeeper sends none.
struct OrderData: Equatable {
    /// Whether an administrator has restored a snapshot after the end of the learner's history.
    var isRestored = false
    /// The sender's whole history, with the proposals that are not committed yet.
    var marks: EpochMarks?

    /// Four bytes for `isRestored`, and eight that are unused.
    private static let prefixSize = 12

    init(for last: Zxid, _ context: PeerContext) {
        isRestored = context.restoredAt.map { last < $0 } ?? false
        marks = context.settings.sendsMarks ? context.history.marks : nil
    }

    init(_ data: [UInt8]) {
        isRestored = data.starts(with: [0, 0, 0, 1])
        marks = EpochMarks(bytes: Array(data.dropFirst(OrderData.prefixSize)))
    }

    var bytes: [UInt8] {
        var prefix = [UInt8](repeating: 0, count: OrderData.prefixSize)
        if isRestored { prefix[3] = 1 }
        return prefix + (marks?.bytes ?? [])
    }
}

/// A learner's history beside what its leader has said in its first order.
///
/// An earlier packet would prove nothing: only a leader with the promises of a quorum must have every commit.
struct HistoryComparison {
    let last: Zxid
    /// The last transaction that is known to be committed.
    let committed: Zxid
    /// The zxid after which the leader wants the log cut; nil for another order.
    let cut: Zxid?
    let leader: OrderData
    private(set) var proof = HistoryProof.unknown

    /// `isFromLeader`: false for an observer master, which can be behind its observers within `epoch`.
    init(_ history: History, order: QuorumPacket, epoch: Epoch, isFromLeader: Bool) {
        (last, committed) = (history.lastLogged, history.committed)
        cut = order.kind == .truncate ? order.zxid : nil
        leader = OrderData(order.data ?? [])
        guard history.hasDatabase, let theirs = leader.marks else { return }
        let own = history.marks
        // A leader proposes only after all of the earlier epochs is committed.
        var required = own.last(through: last.epoch.start)
        if committed.epoch < epoch { required = max(required, committed) }
        if Mutant.passedCommitsCut.isOn { required = .zero }
        // Only this leader has proposed in its epoch, and it forgets nothing.
        if isFromLeader, last.epoch == epoch { required = own.last }
        // For the same reasons, the leader has nothing that this history passes over.
        let isForked = own.has(theirs.last(through: last), of: theirs) == false
        if isForked || theirs.has(required, of: own) == false {
            proof = .diverged
        } else if let hasEnd = theirs.has(own.last, of: own) {
            proof = hasEnd || Mutant.missingEndDeleted.isOn ? .contained : .endMissing
        }
    }

    // MARK: Without marks

    /// Returns whether the first order of a leader of `epoch` shows that it lacks a commit.
    func cutsCommits(under epoch: Epoch) -> Bool {
        // Apache ZooKeeper's leader can order a cut before its own latest commits, and send them again.
        committed.epoch < epoch && cut ?? committed < committed && !Mutant.commitsCutSilently.isOn
    }

    /// Returns whether a leader of `epoch`, whose history ends with `end`, has another history.
    ///
    /// `getsProposals`: whether the leader has also sent what is not committed yet.
    func diverges(from end: Zxid, of epoch: Epoch, getsProposals: Bool) -> Bool {
        if getsProposals, last.epoch == epoch, !last.isEpochStart, end < last,
            !Mutant.ownEpochCutSilently.isOn
        {
            return true
        }
        return cutsCommits(under: epoch) || end < committed && !Mutant.commitsCutSilently.isOn
    }
}
