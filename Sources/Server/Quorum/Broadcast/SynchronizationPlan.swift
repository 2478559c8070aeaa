import AviaryMutants
import AviaryRecords

/// How a leader synchronizes one learner: the first order, and the proposals that follow it.
struct SynchronizationPlan: Equatable {
    enum Order: Equatable {
        /// The learner keeps its log and gets more transactions, up to this zxid.
        case diff(Zxid)
        /// The learner cuts its log after this zxid.
        case truncate(Zxid)
        /// The learner discards its database and gets a snapshot.
        case snapshot
        /// The leader first reads the missing transactions up to here from its log on disk.
        case readLog(through: Zxid)
    }

    var order: Order
    /// The committed history to send to the learner, in order.
    var proposals: [Proposal]

    /// Makes the plan for a learner whose log ends at `last`.
    ///
    /// `includesTail`: a leader that is not established yet offers everything in its log. Later,
    /// the tail of the log is the outstanding proposals, which are sent without a commit.
    /// `readsLog`: transactions that are no longer in memory may be read from disk.
    init(for last: Zxid, history: History, includesTail: Bool, readsLog: Bool = false) {
        let includesTail = includesTail || Mutant.outstandingAsHistory.isOn
        let end = includesTail ? history.lastLogged : history.delivered
        if last == .none {
            self = .snapshot(history, includesTail)
        } else if last == end {
            self.init(order: .diff(last), proposals: [])
        } else if last > end {
            // The zxid of an epoch's start belongs to no record, so the log cannot be cut there.
            if last.isEpochStart {
                self = .snapshot(history, includesTail)
            } else {
                self.init(order: .truncate(end), proposals: [])
            }
        } else {
            self = SynchronizationPlan.walk(from: last, to: end, history, includesTail)
            // The leader's history may begin with a snapshot, which the log does not have.
            guard readsLog, order == .snapshot, last > .zero, history.precedesMemory(last),
                let place = history.endOnDisk, place > last
            else { return }
            self.init(order: .readLog(through: place), proposals: [])
        }
    }

    init(order: Order, proposals: [Proposal]) {
        self.order = order
        self.proposals = proposals
    }

    /// Returns the missing transactions for a learner that is behind, if all of them are in memory.
    private static func walk(
        from last: Zxid, to end: Zxid, _ history: History, _ includesTail: Bool
    ) -> SynchronizationPlan {
        let records = Candidates(history: history, includesTail: includesTail)
        if last == history.recentBase {
            return SynchronizationPlan(order: .diff(end), proposals: records.from(0))
        }
        guard records.count > 0, last >= records[0].zxid || Mutant.beginningLeftOut.isOn else {
            return .snapshot(history, includesTail)
        }
        let index = records.index(atOrAfter: last)
        if Mutant.beginningLeftOut.isOn, last < records[0].zxid {
            return SynchronizationPlan(order: .diff(end), proposals: records.from(0))
        }
        if records[index].zxid == last {
            return SynchronizationPlan(order: .diff(end), proposals: records.from(index + 1))
        }
        if last.isEpochStart {
            return SynchronizationPlan(order: .diff(end), proposals: records.from(index))
        }
        // The learner has a transaction that this leader never had, and lacks later ones.
        return .snapshot(history, includesTail)
    }

    /// Returns a plan with a snapshot of all delivered transactions.
    ///
    /// A new leader also sends its tail.
    static func snapshot(_ history: History, _ includesTail: Bool) -> SynchronizationPlan {
        var proposals: [Proposal] = []
        if includesTail {
            for index in 0..<history.tail.count { proposals.append(history.tail[index]) }
        }
        return SynchronizationPlan(order: .snapshot, proposals: proposals)
    }

    /// The recent history and the tail after it, as one sequence.
    private struct Candidates {
        let history: History
        let includesTail: Bool

        var count: Int { history.recent.count + (includesTail ? history.tail.count : 0) }

        subscript(index: Int) -> Proposal {
            let recent = history.recent.count
            return index < recent ? history.recent[index] : history.tail[index - recent]
        }

        /// Returns the index of the first proposal at or after `zxid`.
        ///
        /// The caller knows that there is one.
        func index(atOrAfter zxid: Zxid) -> Int {
            let index = history.recent.index(atOrAfter: zxid)
            if index < history.recent.count { return index }
            return index + history.tail.index(atOrAfter: zxid)
        }

        func from(_ start: Int) -> [Proposal] {
            (start..<count).map { self[$0] }
        }
    }
}
