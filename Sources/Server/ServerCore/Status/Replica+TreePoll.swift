import AviaryMutants
import AviaryRecords
import Configuration
import Quorum
import Storage
import Tree

// If two trees differ, either can be wrong. So the learner stops serving, and both servers ask the voters for
// their digests. A server gives up its tree if a majority agrees on another one. A learner also does so if no
// majority answers in time. It then keeps its files aside, and fetches the leader's tree.

extension Replica {
    private var hasComparableTree: Bool {
        settings.keys.digestEnabled && role != .looking && lastZxid >= database.aheadThrough
    }

    private var presentDigest: DigestLogEntry {
        DigestLogEntry(zxid: lastZxid, digest: tree.digest)
    }

    /// Disconnects all clients of a learner whose tree differs from the leader's, before they read from it.
    func doubtTree() {
        // Without marks, the transactions of a DIFF can have continued another history.
        let mayBeMixed = role == .looking && peer?.historyProof == .unknown
        guard settings.keys.repairsTree, !isPrimary, !settings.server.isOfBackup,
            !Mutant.doubtedTreeServed.isOn,
            treePoll.differed(at: lastZxid, mayBeMixed: mayBeMixed, now: now.monotonicMilliseconds)
        else { return }
        giveUpHold(.wrongTree)
        // The role goes on, so the answers to open questions still come.
        for connection in clients.sorted where connection.state != .fresh { close(connection) }
    }

    /// Asks the voters if there is a doubt.
    ///
    /// They remember their latest digests. With very many writes, they soon share an entry of the digest log.
    func pollDigests() {
        let time = now.monotonicMilliseconds
        guard treePoll.isDue(differsFromLeader: differsFromLeader, now: time),
            settings.keys.repairsTree || treePoll.isInDoubt, hasComparableTree
        else { return }
        if treePoll.isOverdue(now: time), !Mutant.absentVoterAwaited.isOn {
            return giveUpTree(because: "No majority has confirmed the tree of this server")
        }
        let own = [presentDigest] + comparableDigests.suffix(2)
        treePoll.ask(own, now: time)
        for entry in own { peer?.send(DigestReport(entry.zxid, entry.digest, isQuestion: true)) }
    }

    func received(_ report: DigestReport, from server: ServerID) {
        guard hasComparableTree else { return }
        guard report.isQuestion else { return count(report, of: server) }
        let recent = database.recentDigests.filter { $0.zxid >= database.aheadThrough }
        let known = comparableDigests + recent + [presentDigest]
        guard let own = known.last(where: { $0.zxid == report.zxid }) else { return }
        if own.digest != report.digest { treePoll.isChallenged = true }
        if treePoll.isChallenged, Mutant.minorityTreeBelieved.isOn {
            peer?.giveUpTree(pause: 0, now: now.monotonicMilliseconds)
        }
        peer?.send(DigestReport(own.zxid, own.digest, isQuestion: false), to: server)
    }

    private func count(_ report: DigestReport, of server: ServerID) {
        guard membership.isVoter(server),
            report.zxid >= database.aheadThrough,
            let (servers, isOwn) = treePoll.count(
                DigestLogEntry(zxid: report.zxid, digest: report.digest), of: server)
        else { return }
        if isOwn {
            guard peer?.isQuorum(servers.union([settings.server])) == true else { return }
            treePoll.confirmed(at: report.zxid)
        } else if peer?.isQuorum(servers) == true {
            let names = servers.sorted().map(\.description).joined(separator: ", ")
            giveUpTree(because: "Servers \(names) agree on another tree after \(report.zxid)")
        }
    }

    private func giveUpTree(because reason: String) {
        guard settings.keys.repairsTree, !Mutant.wrongTreeKept.isOn else {
            return treePoll.confirmed(at: lastZxid)
        }
        do throws(StorageError) {
            if peer?.keepsLog == true { try rejectHistory(as: .init(.differing, lastZxid)) }
        } catch {
            return failed(error)
        }
        let pause = treePoll.gaveUp()
        log(
            .error,
            "\(reason). This server stops serving, and copies the leader's tree"
                + (pause > 0 ? " in \(pause / 1000) s" : "") + ". It sets its present files aside")
        // The clients may have read wrong data, and must read again elsewhere.
        hold.epoch = nil
        peer?.giveUpTree(pause: pause, now: now.monotonicMilliseconds)
    }
}
