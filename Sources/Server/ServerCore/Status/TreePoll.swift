import AviaryRecords

/// The questions of a server about its tree, and their answers; times are monotonic milliseconds.
struct TreePoll {
    /// How a learner judges its tree.
    private enum Standing: Equatable {
        /// It had the leader's digest at the last comparison.
        case agreed
        /// It differs from the leader's. The deadline is set with the first question.
        case doubted(until: Int64?)
        /// It differs from the leader's, but a copy would not help.
        case kept
        /// It is a copy for which this server has given up its own, and has not had the leader's digest yet.
        case copied
    }

    /// The time between two questions.
    static let interval: Int64 = 100
    /// The same after a majority has confirmed the tree, while the leader still has another one.
    static let longInterval: Int64 = 5000
    /// The time after which a learner without a majority takes the leader's tree.
    static let timeout: Int64 = 1000

    /// Whether another server has asked with a different digest since the last question.
    var isChallenged = false
    private(set) var nextQuestion = Int64.min
    private var nextReminder = Int64.min
    private var standing = Standing.agreed
    /// The first transaction after which the tree has differed.
    private var firstDifference = Zxid.zero
    private var isCopyWanted = false
    /// The time to wait before the next copy; a fault that returns must not fill the disk with folders.
    private var pause: Int64 = 0
    private var questions: [(own: DigestLogEntry, answers: [ServerID: UInt64])] = []

    /// Whether the server must serve no client until the poll has a result.
    var isInDoubt: Bool { if case .doubted = standing { true } else { false } }

    /// Returns whether it is time for the next question.
    func isDue(differsFromLeader: Bool, now: Int64) -> Bool {
        isInDoubt || isChallenged ? now >= nextQuestion : differsFromLeader && now >= nextReminder
    }

    func isOverdue(now: Int64) -> Bool {
        if case .doubted(let end?) = standing { now >= end } else { false }
    }

    // MARK: Events

    /// Handles a digest of the leader that the tree has, too.
    mutating func agreed() { standing = .agreed }

    /// Handles a digest of the leader that the tree does not have; returns whether a doubt begins.
    ///
    /// `mayBeMixed`: then no majority can confirm the tree, because the others may have the same mixture.
    mutating func differed(at zxid: Zxid, mayBeMixed: Bool = false, now: Int64) -> Bool {
        // The leader's digests do not even fit its own tree.
        if standing == .copied { standing = .kept }
        guard standing == .agreed else { return false }
        standing = .doubted(until: mayBeMixed ? now : nil)
        (firstDifference, nextQuestion) = (zxid, now)
        return true
    }

    /// Handles a majority that has had this tree after a transaction.
    mutating func confirmed(at zxid: Zxid) {
        if isInDoubt, zxid >= firstDifference { standing = .kept }
    }

    /// Handles the decision for a copy; returns how long to wait before asking for it.
    mutating func gaveUp() -> Int64 {
        defer { pause = min(max(2 * pause, 10_000), 3_600_000) }
        (isCopyWanted, questions) = (true, [])
        return pause
    }

    /// Handles a leader's snapshot.
    mutating func replacedTree() {
        (standing, questions) = (exchange(&isCopyWanted, with: false) ? .copied : .agreed, [])
    }

    /// Handles a new role; what a learner has found while it synchronized still holds.
    mutating func changedRole(isLearner: Bool) {
        if !isLearner { (standing, questions) = (.agreed, []) }
    }

    // MARK: Questions

    mutating func ask(_ own: [DigestLogEntry], now: Int64) {
        // An answer can take longer than the interval.
        for entry in own where !questions.contains(where: { $0.own == entry }) {
            questions = questions.suffix(31).filter { $0.own.zxid != entry.zxid } + [(entry, [:])]
        }
        (isChallenged, nextQuestion) = (false, now + TreePoll.interval)
        nextReminder = now + TreePoll.longInterval
        if standing == .doubted(until: nil) { standing = .doubted(until: now + TreePoll.timeout) }
    }

    /// Counts an answer; returns all servers that have given it, and whether it is the own digest.
    mutating func count(_ answer: DigestLogEntry, of server: ServerID)
        -> (servers: Set<ServerID>, isOwn: Bool)?
    {
        guard let index = questions.firstIndex(where: { $0.own.zxid == answer.zxid }) else {
            return nil
        }
        questions[index].answers[server] = answer.digest
        let same = questions[index].answers.filter { $0.value == answer.digest }
        return (Set(same.keys), questions[index].own.digest == answer.digest)
    }
}
