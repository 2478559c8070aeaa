import AviaryRecords
import Quorum
import ServerCore
import Storage

// Each run begins with one slip whose right end is known: the data is served, or a server raises the
// alarm and keeps it. Server 1 has the data.

extension Slips {
    static let openingCount: UInt64 = 12

    /// The voters other than server 1 that are just a majority.
    var majority: [Int] { Array(1...ensemble.membership.voters.count / 2 + 1) }
    var first: SimulatedServer { ensemble.servers[0] }

    func open() {
        switch ensemble.seed % Slips.openingCount {
        case 0: rollBackBeforeElection()
        case 1: wipeMajority(writing: false)
        case 2: wipeMajority(writing: true)
        case 3: growStandalone()
        case 4: keepOneServer()
        case 5: rollBackTwice()
        case 6: outgrowFirstHistory()
        case 7: rollBackWithinEpoch(isNoted: false)
        case 8: catchUpOften()
        case 9: runMemberAlone()
        case 10: restartAfterRejection()
        default: rollBackWithinEpoch(isNoted: true)
        }
        settle(hosts)
    }

    /// Lets the client write until it has more acknowledgements, and the servers catch up.
    func write(count: Int? = nil, rest: Int64 = 100_000) {
        let goal = depositor.acknowledged.count + (count ?? random.number(1...12))
        depositor.isActive = true
        for _ in 0..<200 where depositor.acknowledged.count < goal { pass(50_000) }
        depositor.isActive = false
        pass(rest)
    }

    func loseCommitMark() {
        first.fileSystem.rearrange([CommitMark(Wreck.directories, in: first.fileSystem).path: nil])
    }

    /// The majority uses the epoch of server 1 again, and has fewer transactions in it.
    private func rollBackBeforeElection() {
        settle(hosts)
        write()
        stop(hosts)
        copy(majority)
        settle(hosts)
        write()
        stop(hosts)
        loseCommitMark()
        slip(majority) { $0.last }
        settle(majority)
        let disk = ensemble.leaders.first.flatMap { ensemble.servers[$0].disk }
        let isShorter =
            disk?.currentEpoch == first.durable.epoch && disk?.durable ?? .zero < first.durable
        guard isShorter else { return }
        interruptJoining()
        requireAlarm()
    }

    /// Server 1 crashes at some step of its joining, or as soon as it has raised the alarm.
    private func interruptJoining() {
        start([0])
        for _ in 0..<random.number(1...60) where first.replica?.alarmingHistories.isEmpty != false {
            pass(500)
        }
        stop([0])
    }

    /// The majority begins a second history, and reaches a later epoch.
    private func wipeMajority(writing: Bool) {
        settle(hosts)
        write(rest: 1_500_000)
        stop(hosts)
        slip(majority) { _ in nil }
        for _ in 0...first.knownEpoch.rawValue {
            stop(majority)
            settle(majority)
        }
        if writing {
            write()
            // A leader that has restarted may not know how its history began.
            stop(majority)
            settle(majority)
        }
        requireAlarm()
    }

    /// The majority goes on in a later epoch, and lacks only znodes far below the root.
    ///
    /// `isNoted`: whether server 1 knows that these were committed.
    private func rollBackWithinEpoch(isNoted: Bool) {
        settle(hosts)
        depositor.isActive = true
        for count in [1, 12] {
            for _ in 0..<200 where depositor.acknowledged.count < count { pass(50_000) }
            if count == 1 { copy(majority) }
        }
        depositor.isActive = false
        pass(1_500_000)
        stop(hosts)
        if !isNoted { loseCommitMark() }
        slip(majority) { $0.last }
        settle(majority)
        guard hasMarks else {
            // Apache ZooKeeper shows the loss only by a cut.
            if isNoted, !hasLaterTransaction { requireAlarm() }
            return
        }
        // The leader no longer has the fork in memory or in a log.
        write(count: 30)
        purge(majority)
        stop(majority)
        settle(majority)
        guard isNoted else {
            settle([0] + majority)
            return wipeOtherSurvivors("a server has deleted the end of its log")
        }
        requireAlarm()
    }

    /// Whether the leader has a transaction of its own epoch.
    private var hasLaterTransaction: Bool {
        ensemble.leaders.contains {
            ensemble.servers[$0].disk.map { $0.durable.epoch == $0.currentEpoch } ?? true
        }
    }

    func requireAlarm() {
        settle([0] + majority)
        // After a restart, the driver finds the alarm on the disk.
        let histories = try? FormerHistory.list(Wreck.directories, in: first.fileSystem)
        first.replica?.examined(histories: histories ?? [], known: [])
        guard first.replica?.alarmingHistories.isEmpty == false else {
            return ensemble.fail("S24: server 1 has left committed transactions without an alarm")
        }
        ensemble.count("alarm")
        depositor.isActive = true
        purge([0])
        depositor.isActive = false
        // Without marks, each of these adds a copy.
        if !hasMarks, random.chance(1, in: 2) { catchUp(FormerHistory.cutCountMax + 1) }
        wipeOtherSurvivors("a server has removed the files of an alarm")
    }

    /// Requires all acknowledged writes on server 1 or on the majority; other survivors must not hide a loss.
    func wipeOtherSurvivors(_ complaint: String) {
        let others = hosts.filter { $0 > 0 && !majority.contains($0) }
        let acknowledged = depositor.acknowledged
        stop(others)
        slip(others) { _ in nil }
        if !acknowledged.isSubset(of: onDisks) { ensemble.fail("S23: \(complaint)") }
    }

    /// A standalone server gets members, starts first, and is away just after they have heard it.
    private func growStandalone() {
        standalone = first.id
        settle([0])
        write()
        stop([0])
        standalone = nil
        start([0])
        start(hosts, after: 100_000)
        let others = majority.map { ensemble.servers[$0] }
        for _ in 0..<5000 where others.allSatisfy({ $0.disk?.savedCount ?? 0 == 0 }) { pass(500) }
        cutOff([0])
        pass(random.number(0...1_500_000))
        ensemble.healNetwork()
        settle(hosts, helps: false)
        requireServed()
    }

    /// Only server 1 keeps its data, and the operator types its advice.
    ///
    /// It starts first, unless the others wait for all voters.
    private func keepOneServer() {
        settle(hosts)
        write()
        stop(hosts)
        slip(Array(hosts.dropFirst())) { _ in nil }
        firstStartNeedsAll = random.chance(1, in: 2)
        defer { firstStartNeedsAll = false }
        if firstStartNeedsAll {
            start(Array(hosts.dropFirst()))
            pass(2_000_000)
        }
        start([0])
        start(hosts, after: 100_000)
        pass(2_000_000)
        if !ensemble.leaders.isEmpty { ensemble.fail("S23: empty servers have voted unasked") }
        acceptEmpty(at: first)
        settle(hosts, helps: false)
        requireServed()
    }

    private func requireServed() {
        for server in ensemble.servers { require(in: tree(of: server), "not served") }
    }

    /// The majority goes back twice within one log of server 1.
    private func rollBackTwice() {
        settle(hosts)
        for _ in 0..<2 {
            write()
            copy(majority)
        }
        write()
        for place in [1, 0] {
            stop(hosts)
            loseCommitMark()
            slip(majority) { $0[place] }
            settle(majority)
            settle(hosts)
        }
    }
}
