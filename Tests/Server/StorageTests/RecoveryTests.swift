import AviaryJute
import AviaryRecords
import Simulation
import Storage
import Testing

/// Recovers the database of a server.
struct RecoveryTests {
    @Test func `an empty directory becomes a new database with its snapshot`() throws {
        let disk = try TestDisk()
        let (database, report) = try disk.recover()
        #expect(report.lastZxid == .zero)
        #expect(report.wasEmpty)
        #expect(report.snapshotZxid == nil)
        #expect(database.resetCount == 1)
        #expect(disk.fileSystem.content(of: "/data/version-2/snapshot.0")?.count == 478)
        let (again, second) = try disk.recover()
        #expect(again.snapshot.items == TestDatabase.emptyItems)
        #expect(!second.wasEmpty)
        #expect(second.snapshotZxid == .zero)
    }

    @Test func `without autocreate an empty directory does not become a database`() throws {
        let disk = try TestDisk()
        var options = RecoveryOptions()
        options.isCreatingDatabase = false
        let report = try disk.recover(options).1
        #expect(report.lastZxid == .none)
        #expect(report.wasEmpty)
        #expect(try disk.names("/data/version-2").isEmpty)
        // The marker file allows it, once.
        disk.fileSystem.install([], at: "/log/initialize")
        #expect(try disk.recover(options).1.lastZxid == .zero)
        #expect(try !disk.fileSystem.exists("/log/initialize"))
        #expect(try disk.names("/data/version-2") == ["snapshot.0"])
    }

    @Test func `the log is replayed after the newest snapshot`() throws {
        let disk = try TestDisk()
        try disk.writeSnapshot(.zero)
        try disk.writeLog(1...4)
        try disk.writeLog(5...8)
        try disk.writeSnapshot(Zxid(6))
        try disk.writeLog(9...12)
        let (database, report) = try disk.recover()
        #expect(database.snapshotZxid == Zxid(6))
        #expect(database.replayed == zxids(7...12))
        #expect(report.lastZxid == Zxid(12))
        #expect(report.replayedCount == 6)
        #expect(report.recent.map(\.zxid) == zxids(7...12))
        #expect(report.recent == database.entries)
        #expect(report.outOfOrderCount == 0)
    }

    @Test func `the zxid in a snapshot's name counts, not the one at its end`() throws {
        let disk = try TestDisk()
        var writer = try SnapshotFileWriter(
            Zxid(3), in: disk.directories.snapshots, of: disk.fileSystem)
        try writer.append(SnapshotItem.encodeBody(TestDatabase.emptyItems))
        let digest = SnapshotDigest(zxid: Zxid(5), digest: 55)
        _ = try writer.finish(SnapshotTrailer(digest: digest, lastZxid: Zxid(5)))
        try disk.writeLog(1...7)
        let (database, _) = try disk.recover()
        #expect(database.replayed == zxids(4...7))
        #expect(database.digest == digest)
    }

    @Test func `an older snapshot replaces a damaged newest one`() throws {
        let disk = try TestDisk()
        try disk.writeSnapshot(.zero)
        try disk.writeLog(1...8)
        try disk.writeSnapshot(Zxid(3))
        try disk.writeSnapshot(Zxid(6))
        try disk.writeSnapshot(Zxid(7))
        disk.fileSystem.install([1, 2, 3], at: "/data/version-2/snapshot.7")
        disk.fileSystem.damage("/data/version-2/snapshot.6", at: 60)
        let (database, report) = try disk.recover()
        #expect(database.snapshotZxid == Zxid(3))
        #expect(database.replayed == zxids(4...8))
        #expect(
            report.passedOver.map(\.path) == [
                "/data/version-2/snapshot.7", "/data/version-2/snapshot.6",
            ])
        // No items of the failed attempt remain.
        #expect(database.snapshot.items.count == 2)
    }

    @Test func `the log before the snapshot counts, also if another one begins after it`() throws {
        let disk = try TestDisk()
        try disk.writeSnapshot(.zero)
        try disk.writeLog(1...9)
        try disk.writeSnapshot(Zxid(5))
        // Apache ZooKeeper cuts a log without a sync, and then gets the same transactions again. If
        // the power fails now, all that was cut off is back.
        try disk.writeLog(6...7)
        #expect(try disk.recover().1.lastZxid == Zxid(9))
        // So damage there can hide acknowledged transactions.
        disk.fileSystem.damage("/log/version-2/log.1", at: 60)
        #expect(disk.recoveryError()?.path == "/log/version-2/log.1")
    }

    @Test func `an older snapshot is not used if the log has a gap after it`() throws {
        let disk = try TestDisk()
        try disk.writeSnapshot(.zero)
        try disk.writeLog(1...3)
        // Here a leader has sent its database.
        try disk.writeSnapshot(Zxid(9))
        try disk.writeLog(10...12)
        #expect(try disk.recover().0.replayed == zxids(10...12))
        disk.fileSystem.damage("/data/version-2/snapshot.9", at: 60)
        let error = disk.recoveryError()
        #expect(error?.code == .damaged)
        #expect(error?.path == "/data/version-2/snapshot.9")
    }

    @Test func `an older snapshot is not used if the log ends before the damaged one`() throws {
        let disk = try TestDisk()
        try disk.writeSnapshot(.zero)
        try disk.writeLog(1...3)
        try disk.writeSnapshot(Zxid(9))
        disk.fileSystem.install([1], at: "/data/version-2/snapshot.9")
        #expect(disk.recoveryError()?.path == "/data/version-2/snapshot.9")
        // If the damaged snapshot is at the start of an epoch, no transaction is missing.
        try disk.fileSystem.remove("/data/version-2/snapshot.9")
        disk.fileSystem.install([1], at: "/data/version-2/snapshot.100000000")
        #expect(try disk.recover().1.lastZxid == Zxid(3))
    }

    @Test func `if no snapshot can be read, the error names the newest`() throws {
        let disk = try TestDisk()
        try disk.writeSnapshot(.zero)
        try disk.writeSnapshot(Zxid(3))
        disk.fileSystem.damage("/data/version-2/snapshot.0", at: 30)
        disk.fileSystem.damage("/data/version-2/snapshot.3", at: 30)
        #expect(disk.recoveryError()?.path == "/data/version-2/snapshot.3")
        disk.fileSystem.install([1], at: "/data/version-2/snapshot.0")
        disk.fileSystem.install([1], at: "/data/version-2/snapshot.3")
        #expect(disk.recoveryError()?.code == .damaged)
    }

    @Test func `an incomplete first snapshot of a new server is no history`() throws {
        let disk = try TestDisk()
        disk.fileSystem.install([1, 2], at: "/data/version-2/snapshot.0")
        let report = try disk.recover().1
        #expect(report.wasEmpty)
        #expect(report.lastZxid == .zero)
        #expect(report.passedOver.count == 1)
    }

    @Test func `logs without a snapshot need the permission to trust them`() throws {
        let disk = try TestDisk()
        try disk.writeLog(1...3)
        let error = disk.recoveryError()
        #expect(error?.code == .refused)
        #expect(error?.advice.contains("snapshot.trust.empty") == true)
        #expect(error?.path == "/data/version-2")
        // An incomplete snapshot is named in the error.
        disk.fileSystem.install([1, 2], at: "/data/version-2/snapshot.0")
        #expect(disk.recoveryError()?.path == "/data/version-2/snapshot.0")
        var options = RecoveryOptions()
        options.isTrustingEmpty = true
        let (database, report) = try disk.recover(options)
        #expect(database.snapshotZxid == .zero)
        #expect(database.replayed == zxids(1...3))
        #expect(!report.wasEmpty)
    }

    @Test(arguments: [false, true])
    func `logs that were trusted once need no permission at the next start`(
        hasBrokenSnapshot: Bool
    ) throws {
        let disk = try TestDisk()
        try disk.writeLog(1...3)
        if hasBrokenSnapshot {
            disk.fileSystem.install([1, 2], at: "/data/version-2/snapshot.0")
        }
        var options = RecoveryOptions()
        options.isTrustingEmpty = true
        options.isRepairing = false
        _ = try disk.recover(options)
        #expect(disk.recoveryError()?.code == .refused, "a tool that only looks changes nothing")
        options.isRepairing = true
        _ = try disk.recover(options)
        try disk.writeLog(4...6)
        let (database, report) = try disk.recover()
        #expect(database.replayed == zxids(1...6))
        #expect(database.snapshot.items == TestDatabase.emptyItems)
        #expect(report.snapshotZxid == .zero && report.passedOver.isEmpty)
    }

    @Test func `only the last transactions are kept for learners, without a gap`() throws {
        let disk = try TestDisk()
        try disk.writeSnapshot(.zero)
        try disk.writeLog(1...3000)
        var options = RecoveryOptions()
        options.recentCountMax = 100
        #expect(try disk.recover(options).1.recent.map(\.zxid) == zxids(2901...3000))
        try disk.writeLog(3002...3010)
        disk.fileSystem.install([], at: "/data/version-2/acceptLoss.\(Zxid(3002).hex)")
        #expect(try disk.recover(options).1.recent.map(\.zxid) == zxids(3002...3010))
        options.recentSizeMax = 3 * (try disk.recover(options).1.recent[0].bytes.count)
        #expect(try disk.recover(options).1.recent.map(\.zxid) == zxids(3008...3010))
        options.recentSizeMax = 0
        #expect(try disk.recover(options).1.recent.map(\.zxid) == [Zxid(3010)])
    }

    @Test(arguments: [
        ([1, 2, 2, 3, 2], [1, 2, 3]), ([1, 2, 4, 3, 4, 3], [1, 2, 4, 3]),
    ])
    func `a transaction that was applied is not applied after a newer one`(
        logged: [Int64], applied: [Int64]
    ) throws {
        let disk = try TestDisk()
        try disk.writeSnapshot(.zero)
        var log = disk.log()
        for number in logged { log.append(entry(Zxid(number))) }
        try log.commit()
        let (database, report) = try disk.recover()
        #expect(database.replayed == applied.map { Zxid($0) })
        #expect((report.outOfOrderCount > 0) == (applied != applied.sorted()))
        #expect(report.lastZxid == Zxid(logged.max() ?? 0))
    }

    @Test func `a log that repeats the end of the one before changes nothing`() throws {
        let disk = try TestDisk()
        try disk.writeSnapshot(.zero)
        try disk.writeLog(1...5)
        try disk.writeLog(3...4)
        let (database, report) = try disk.recover()
        #expect(database.replayed == zxids(1...5))
        #expect(report.lastZxid == Zxid(5))
        #expect(report.recent.map(\.zxid) == zxids(1...5))
    }

    @Test func `a snapshot at the start of an epoch leaves no gap`() throws {
        let disk = try TestDisk()
        try disk.writeSnapshot(Zxid(0x2_0000_0000))
        try disk.writeLog(1...3, epoch: 2)
        let report = try disk.recover().1
        #expect(report.lastZxid == Zxid(0x2_0000_0003))
    }

    @Test func `an incomplete snapshot after a crash is removed`() throws {
        let disk = try TestDisk()
        var writer = try SnapshotFileWriter(
            Zxid(3), in: disk.directories.snapshots, of: disk.fileSystem)
        try writer.append([1, 2, 3])
        disk.fileSystem.crash(seed: 2)
        disk.fileSystem.install([1], at: "/data/version-2/unfinished-snapshot.7")
        try disk.directories.prepare(in: disk.fileSystem)
        #expect(try disk.names("/data/version-2").isEmpty)
    }
}
