import AviaryRecords
import Quorum
import ServerCore
import Storage

// Openings in which the zxids alone do not show whether the leader has the history of server 1.

extension Slips {
    /// Lets the majority begin a second history in the same epoch, while server 1 is down.
    private func beginSecondHistory(firstCount: Int, secondCount: Int) {
        settle(hosts)
        write(count: firstCount, rest: 1_500_000)
        stop(hosts)
        slip(majority) { _ in nil }
        settle(majority)
        write(count: secondCount)
    }

    /// Whether the leader and server 1 are in the same epoch, and the leader's log is that much longer.
    private func isLeaderAhead(by counts: ClosedRange<Int64>) -> Bool {
        ensemble.leaders.compactMap { ensemble.servers[$0].disk }.contains {
            $0.currentEpoch == first.knownEpoch && $0.currentEpoch == first.durable.epoch
                && counts.contains($0.durable.rawValue - first.durable.rawValue)
        }
    }

    /// The second history is a little longer, so the leader sends only its end.
    ///
    /// Often one voter is away.
    func outgrowFirstHistory() {
        beginSecondHistory(firstCount: 1, secondCount: 8)
        guard isLeaderAhead(by: 1...15) else { return }
        var running = [0] + majority
        if random.chance(1, in: 2),
            let away = majority.first(where: { !ensemble.leaders.contains($0) })
        {
            stop([away])
            running.removeAll { $0 == away }
        }
        settle(running, helps: false)
        if hasMarks, first.replica?.metrics[.digestMismatchesCount] != 0 {
            ensemble.fail("S27: server 1 has applied transactions of another history")
        }
        requireAlarm()
    }

    /// Server 1 has the longer history, rejects it, and is at the next election before it has a copy.
    func restartAfterRejection() {
        beginSecondHistory(firstCount: 12, secondCount: 1)
        guard isLeaderAhead(by: -1000 ... -1) else { return }
        start([0])
        for _ in 0..<20_000 where !hasRejected(first) { pass(100) }
        stop(hosts)
        start([0])
        pass(100_000)
        requireAlarm()
    }

    /// Lets server 1 miss so much that it gets a snapshot, several times.
    func catchUp(_ count: Int) {
        for _ in 0..<count {
            stop([0])
            settle(majority)
            write(count: 25)
            purge(majority)
            depositor.isActive = true
            purge(majority)
            depositor.isActive = false
            settle([0] + majority)
            pass(300_000)
        }
    }

    /// No disk is lost, so a copy is useless.
    func catchUpOften() {
        settle(hosts)
        write(rest: 300_000)
        catchUp(FormerHistory.cutCountMax + 1)
        // A session can expire just when the server stops, and leave an end that no leader has.
        let allowed = hasMarks ? 1 : FormerHistory.cutCountMax
        let count = cuts(on: first).count {
            (try? DataFile.list(.snapshot, in: $0.snapshots, of: first.fileSystem))?.isEmpty
                == false
        }
        if count > allowed { ensemble.fail("S29: server 1 keeps \(count) copies of its history") }
    }

    /// Server 1 runs standalone for a while, and so do its zxids; the others go on in the same epoch.
    func runMemberAlone() {
        settle(hosts)
        write()
        guard !ensemble.leaders.contains(0) else { return }
        stop([0])
        (standalone, hasRunAlone) = (first.id, true)
        settle([0])
        depositor.only = 0
        write()
        stop([0])
        (standalone, depositor.only) = (nil, nil)
        write(count: random.number(15...60))
        depositor.isActive = true
        purge(hosts)
        depositor.isActive = false
        settle(hosts)
        requireOnDisks()
    }
}
