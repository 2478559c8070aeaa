import AviaryMutants
import AviaryRecords
import Configuration

/// The history in this server's log: a delivered part, and after it a tail that a new leader may
/// cut off if it never saw it.
///
/// The tree holds exactly the delivered part (after a restart: everything), so cutting the tail
/// changes nothing in memory. An epoch changes here as soon as its effect is in the list; if it
/// cannot be written, the server stops.
struct History {
    /// The highest epoch that this server has promised to follow; never decreases.
    private(set) var acceptedEpoch: Epoch
    /// The epoch of the leader whose history is on this disk; never decreases, and is at most
    /// `acceptedEpoch`.
    private(set) var currentEpoch: Epoch
    /// The epoch with which the ensemble was recovered, or zero; at most `acceptedEpoch`.
    private(set) var firstEpoch: Epoch
    /// The newest delivered proposals, without gaps, up to `delivered`.
    private(set) var recent = ProposalQueue()
    /// The zxid directly before the first of `recent`, if it is known.
    private(set) var recentBase: Zxid?
    /// The last proposal that was applied to the tree; `Zxid.none` if there is no database.
    private(set) var delivered: Zxid
    /// The last proposal in the log that was known to be committed when the last role ended.
    private(set) var committed: Zxid
    /// The last proposal that may have changed the tree.
    private var aheadThrough: Zxid
    /// Proposals after `delivered`, in order: appended, but not delivered yet.
    private(set) var tail = ProposalQueue()
    /// The last zxid up to which the log is durable.
    private(set) var durable: Zxid
    /// The marks of all epochs, up to `lastLogged`.
    private(set) var marks: EpochMarks
    /// The last changes of epoch that this process has logged: the zxids before and after each.
    private var epochChanges: [(before: Zxid, after: Zxid)] = []
    /// See `QuorumHistory.restoredClock`.
    private let restoredClock: Int64?
    private let lowestNextEpoch: Epoch
    /// The epoch of the last transaction when the history was read.
    private let loadedEpoch: Epoch
    private let countMax: Int
    /// The most bytes of `recent`.
    var sizeMax: Int

    init(_ history: QuorumHistory, settings: QuorumSettings) {
        self.init(
            history, countMax: settings.committedLogCountMax,
            sizeMax: settings.committedLogSizeMax)
    }

    private init(_ history: QuorumHistory, countMax: Int, sizeMax: Int) {
        self.acceptedEpoch = max(history.acceptedEpoch, history.currentEpoch)
        self.currentEpoch = history.currentEpoch
        // A file that was left behind says nothing about the data of another ensemble.
        self.firstEpoch = history.firstEpoch <= history.acceptedEpoch ? history.firstEpoch : .zero
        self.lowestNextEpoch = history.lowestNextEpoch
        self.delivered = history.lastLogged
        // Only a standalone server writes in epoch 0, and it commits all that it logs.
        self.committed =
            history.lastLogged.epoch == .zero
            ? history.lastLogged : min(history.committed, history.lastLogged)
        if committed.isEpochStart { self.committed = .zero }
        self.aheadThrough = history.aheadThrough
        self.durable = history.lastLogged
        self.marks = history.marks ?? EpochMarks(unknownThrough: history.lastLogged)
        self.restoredClock = history.restoredClock
        self.loadedEpoch = max(history.lastLogged.epoch, .zero)
        self.countMax = countMax
        self.sizeMax = sizeMax
        if history.committedLog.last?.zxid == history.lastLogged {
            for proposal in history.committedLog { remember(proposal) }
        } else {
            self.recentBase = history.lastLogged
        }
    }

    /// Returns whether the tree holds changes of this epoch that are not delivered here.
    ///
    /// Changes of earlier epochs do not matter: they are part of this epoch's history, or were
    /// given up together with their own.
    func isAhead(in epoch: Epoch) -> Bool {
        aheadThrough.epoch == epoch && aheadThrough > delivered
    }

    /// The last proposal in the log.
    var lastLogged: Zxid { tail.last?.zxid ?? delivered }

    /// Whether there is a database.
    ///
    /// Without one, this server does not vote.
    var hasDatabase: Bool { delivered != .none }

    /// The last zxid that may be read from disk for a learner: durable, committed, and followed
    /// without a gap by the proposals in memory; nil if there is none.
    var endOnDisk: Zxid? {
        let end = min(delivered, durable)
        guard let start = recentBase ?? recent.first?.zxid, end >= start else { return nil }
        return end
    }

    /// Returns whether `zxid` is older than the proposals in memory, so that only the disk has its
    /// successors.
    func precedesMemory(_ zxid: Zxid) -> Bool {
        guard let start = recentBase ?? recent.first?.zxid else { return false }
        return zxid < start
    }

    /// Returns the last zxid before `zxid`, if a later leader has given `zxid` up; else nil.
    func lastKept(before zxid: Zxid) -> Zxid? {
        epochChanges.last { $0.before < zxid && zxid < $0.after && !zxid.isEpochStart }?.before
    }

    /// Returns whether `zxid` may follow `previous`: as the next of its epoch, or the first of a
    /// later one.
    ///
    /// Anything else is a gap, and a gap in this log would be passed on to every later learner.
    static func follows(_ zxid: Zxid, _ previous: Zxid) -> Bool {
        if zxid.isEpochStart { return false }
        if zxid.epoch == previous.epoch { return zxid == previous.next }
        return zxid.epoch > previous.epoch && zxid.counter == 1
    }

    /// Returns the zxid of a logged membership change after `version` that cannot be read, and the
    /// reason; nil if there is none.
    ///
    /// Such a change was logged in this data directory by another release or by Apache ZooKeeper.
    func unreadableChange(after version: Int64) -> String? {
        for index in 0..<recent.count where recent[index].zxid.rawValue > version {
            do throws(MembershipProblem) { _ = try recent[index].readMembership() } catch {
                return "\(recent[index].zxid), \(error.message)"
            }
        }
        return nil
    }

    /// Returns the lowest epoch that this server may begin as a leader, at a monotonic time.
    ///
    /// The same files may have been restored before, and clients of those servers refuse lower zxids
    /// than they have seen. So the first leader of a restored history takes its epoch from the clock.
    func nextEpoch(at now: Int64) -> Epoch {
        let next = max(acceptedEpoch.next, lowestNextEpoch)
        guard let restoredClock, loadedEpoch == currentEpoch else { return next }
        return max(next, Epoch(ofClock: restoredClock &+ now))
    }

    // MARK: Changes

    /// Replaces the history after the database was read again.
    ///
    /// The epochs do not decrease, because they are in files of their own.
    mutating func reload(_ history: QuorumHistory) {
        let (accepted, current, first) = (acceptedEpoch, currentEpoch, firstEpoch)
        self = History(history, countMax: countMax, sizeMax: sizeMax)
        acceptedEpoch = max(accepted, acceptedEpoch)
        currentEpoch = max(current, currentEpoch)
        firstEpoch = max(first, firstEpoch)
    }

    /// Begins an empty history, because the whole ensemble is new.
    ///
    /// From now on this server votes.
    mutating func begin() {
        precondition(!hasDatabase, "a history that exists cannot begin")
        delivered = .zero
        durable = .zero
        recentBase = .zero
    }

    mutating func accept(_ epoch: Epoch) {
        precondition(epoch > acceptedEpoch, "a promise only grows")
        acceptedEpoch = epoch
    }

    /// Notes the epoch with which the leader's ensemble was recovered; returns whether it is new here.
    mutating func learn(firstEpoch epoch: Epoch) -> Bool {
        guard epoch > firstEpoch, epoch <= acceptedEpoch else { return false }
        firstEpoch = epoch
        return true
    }

    mutating func enter(_ epoch: Epoch) {
        precondition(epoch >= currentEpoch && epoch <= acceptedEpoch, "epochs out of order")
        currentEpoch = epoch
    }

    mutating func append(_ proposal: Proposal) {
        precondition(History.follows(proposal.zxid, lastLogged), "a hole in the log")
        if proposal.zxid.counter == 1 {
            epochChanges = epochChanges.suffix(7) + [(lastLogged, proposal.zxid)]
        }
        marks.append(proposal.zxid, bytes: proposal.bytes)
        tail.append(proposal)
    }

    /// Removes the proposals after `zxid`; returns false and changes nothing if the tree has one of them.
    mutating func cutTail(after zxid: Zxid) -> Bool {
        guard zxid >= max(delivered, aheadThrough) || Mutant.appliedTailKept.isOn else {
            return false
        }
        tail = ProposalQueue((0..<tail.count).map { tail[$0] }.filter { $0.zxid <= zxid })
        epochChanges.removeAll { $0.after > zxid }
        marks = marks.prefix(through: zxid)
        durable = lastLogged
        committed = min(committed, zxid)
        return true
    }

    /// Delivers the first proposal of the tail, which is committed.
    mutating func deliverFirst() -> Proposal? {
        guard let proposal = tail.popFirst() else { return nil }
        delivered = proposal.zxid
        if Mutant.recentHistoryWithHole.isOn, proposal.zxid.epoch < currentEpoch {
            return proposal
        }
        remember(proposal)
        return proposal
    }

    /// Records that this server has served clients with all delivered proposals.
    mutating func noteCommits() { committed = delivered.isEpochStart ? committed : delivered }

    mutating func becameDurable(through zxid: Zxid) {
        durable = max(durable, min(zxid, lastLogged))
    }

    /// Replaces the whole history by a snapshot at `zxid`.
    ///
    /// `marks`: those of a history that has this snapshot; nil if they are unknown.
    mutating func replace(at zxid: Zxid, marks: EpochMarks?) {
        self.marks = marks?.prefix(through: zxid) ?? EpochMarks(unknownThrough: zxid)
        recent.removeAll()
        recentBase = zxid
        epochChanges = []
        tail.removeAll()
        delivered = zxid
        committed = .zero
        aheadThrough = zxid
        durable = zxid
    }

    private mutating func remember(_ proposal: Proposal) {
        if let last = recent.last, !History.follows(proposal.zxid, last.zxid),
            !Mutant.recentHistoryWithHole.isOn
        {
            // Only a disk that another implementation has written can have a gap. Proposals before
            // the gap are not offered to learners.
            recent.removeAll()
            recentBase = nil
        }
        recent.append(proposal)
        while recent.count > countMax || recent.byteCount > sizeMax {
            recentBase = recent.popFirst()?.zxid
        }
    }
}
