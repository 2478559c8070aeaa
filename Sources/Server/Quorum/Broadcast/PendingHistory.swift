import AviaryRecords

/// The proposals that a learner has received and not logged yet, in zxid order.
///
/// The first ones are committed.
struct PendingHistory {
    private var proposals = ProposalQueue()
    /// How many proposals, from the first, are committed.
    private(set) var committedCount = 0 {
        didSet { assert(committedCount <= proposals.count, "a commit without its proposal") }
    }

    var count: Int { proposals.count }
    var last: Proposal? { proposals.last }
    var byteCount: Int { proposals.byteCount }
    var lastCommitted: Proposal? {
        committedCount > 0 ? proposals[committedCount - 1] : nil
    }

    mutating func append(_ proposal: Proposal) { proposals.append(proposal) }

    /// Commits the next proposal.
    ///
    /// Returns false if that proposal has another zxid.
    mutating func commit(_ zxid: Zxid) -> Bool {
        guard committedCount < proposals.count, proposals[committedCount].zxid == zxid else {
            return false
        }
        committedCount += 1
        return true
    }

    /// Removes the first proposal, if it is committed.
    mutating func popCommitted() -> Proposal? {
        guard committedCount > 0 else { return nil }
        committedCount -= 1
        return proposals.popFirst()
    }

    /// Removes all proposals and returns them.
    mutating func takeAll() -> ProposalQueue {
        defer { self = PendingHistory() }
        return proposals
    }
}

/// The configurations in the history that a learner receives.
///
/// They come into force when the learner begins to serve.
struct OfferedMemberships {
    /// The one in the leader's NEWLEADER.
    var offered: Membership?
    /// The newest one that was committed before UPTODATE.
    private var lastCommitted: Membership?

    mutating func committed(_ membership: Membership) {
        if membership.version > lastCommitted?.version ?? -1 { lastCommitted = membership }
    }

    /// Returns the newest configuration up to this zxid.
    ///
    /// A later one was only proposed when the history was offered, and gets a commit of its own.
    func newest(through zxid: Zxid) -> Membership? {
        [lastCommitted, offered].compactMap { $0 }.filter { Zxid($0.version) <= zxid }
            .max { $0.version < $1.version }
    }
}
