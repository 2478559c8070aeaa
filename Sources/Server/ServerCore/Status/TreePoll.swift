import AviaryMutants
import AviaryRecords
import Configuration
import Quorum
import Storage
import Tree

// If two trees differ, either can be wrong. So each of the two servers asks the voters for their digests.
// If a majority agrees on another one, the server stops serving, keeps its files aside, and fetches the tree.

/// The questions of a server about its tree, and their answers.
struct TreePoll {
    /// The time between two questions, in milliseconds.
    static let interval: Int64 = 500

    /// Whether another server has asked with a different digest since the last question.
    var isChallenged = false
    var nextQuestion = Int64.min
    /// Whether the tree was given up before.
    ///
    /// A fault that returns would fill the disk with such folders.
    var hasGivenUp = false
    private var questions: [(own: DigestLogEntry, answers: [ServerID: UInt64])] = []

    mutating func ask(_ own: [DigestLogEntry], now: Int64) {
        questions = own.map { ($0, [:]) }
        (isChallenged, nextQuestion) = (false, now + TreePoll.interval)
    }

    /// Counts an answer; returns the servers that have given it, if it differs from the own digest.
    mutating func opponents(after report: DigestReport, of server: ServerID) -> Set<ServerID> {
        guard let index = questions.firstIndex(where: { $0.own.zxid == report.zxid }),
            questions[index].own.digest != report.digest
        else { return [] }
        questions[index].answers[server] = report.digest
        return Set(questions[index].answers.filter { $0.value == report.digest }.keys)
    }
}

extension Replica {
    private var hasComparableTree: Bool {
        settings.keys.digestEnabled && role != .looking && lastZxid >= database.aheadThrough
    }

    private var presentDigest: DigestLogEntry {
        DigestLogEntry(zxid: lastZxid, digest: tree.digest)
    }

    /// Asks the voters if there is a doubt.
    ///
    /// With few writes, they are at the same zxid. With many, they soon share an entry of the digest log.
    func pollDigests() {
        guard differsFromLeader || treePoll.isChallenged, hasComparableTree,
            now.monotonicMilliseconds >= treePoll.nextQuestion
        else { return }
        let own = [presentDigest] + comparableDigests.suffix(2)
        treePoll.ask(own, now: now.monotonicMilliseconds)
        for entry in own { peer?.send(DigestReport(entry.zxid, entry.digest, isQuestion: true)) }
    }

    func received(_ report: DigestReport, from server: ServerID) {
        guard hasComparableTree else { return }
        guard report.isQuestion else { return count(report, of: server) }
        let known = comparableDigests + [presentDigest]
        guard let own = known.last(where: { $0.zxid == report.zxid }) else { return }
        if own.digest != report.digest { treePoll.isChallenged = true }
        if treePoll.isChallenged, Mutant.minorityTreeBelieved.isOn {
            peer?.giveUpTree(now: now.monotonicMilliseconds)
        }
        peer?.send(DigestReport(own.zxid, own.digest, isQuestion: false), to: server)
    }

    private func count(_ report: DigestReport, of server: ServerID) {
        guard settings.keys.repairsTree, !treePoll.hasGivenUp, membership.isVoter(server),
            report.zxid >= database.aheadThrough
        else { return }
        let opponents = treePoll.opponents(after: report, of: server)
        guard peer?.isQuorum(opponents) == true, !Mutant.wrongTreeKept.isOn else { return }
        (former.label, treePoll.hasGivenUp) = (FormerHistory.Label(.differing, lastZxid), true)
        log(
            .error,
            "Servers \(opponents.sorted().map(\.description).joined(separator: ", ")) agree on "
                + "another tree after \(report.zxid). This server stops serving, and copies the "
                + "leader's tree. It sets its present files aside")
        // The clients may have read wrong data, and must read again elsewhere.
        hold.epoch = nil
        peer?.giveUpTree(now: now.monotonicMilliseconds)
    }
}
