import AviaryRecords
import Simulation
import Storage
import Testing

/// Interrupts the power at every single change on the disk, and checks that no acknowledged data is
/// lost.
struct CrashTests {
    /// The expected history of a server, and how much of it is certain.
    struct Model {
        /// The history; transaction n is at index n - 1.
        var history: [LogEntry] = []
        /// The number of acknowledged transactions.
        var certain = 0
        var accepted: (certain: Epoch, attempted: Epoch) = (.zero, .zero)

        mutating func append(_ count: Int, dataSize: Int, to log: inout TransactionLog) {
            for _ in 0..<count {
                let next = entry(Zxid(Int64(history.count + 1)), dataSize: dataSize)
                history.append(next)
                log.append(next)
            }
        }
    }

    /// Only little space is prepared, so that it is often used up and the test stays fast.
    static let options = {
        var options = TransactionLog.Options()
        options.preallocationMax = 2048
        return options
    }()

    static let seeds = 0..<4 as Range<UInt64>

    /// Runs a server: small and large commits, rolls, snapshots, a purge, epochs and a truncation.
    static func live(_ disk: TestDisk, _ model: inout Model) throws(StorageError) {
        _ = try disk.recover()
        var log = disk.log(Self.options, isNotingZxids: true)
        let epochs = EpochFiles(disk.directories, in: disk.fileSystem)
        for round in 1...4 {
            for (count, size) in [(1, 10), (3, 200), (40, 60), (2, 3000)] {
                model.append(count, dataSize: size, to: &log)
                try log.commit()
                model.certain = model.history.count
                try log.prepareAhead()
            }
            model.accepted.attempted = Epoch(Int32(round))
            try epochs.writeAccepted(Epoch(Int32(round)))
            model.accepted.certain = Epoch(Int32(round))
            try log.roll()
            try Self.snapshot(Zxid(Int64(model.certain)), disk)
            // The first record of a file is larger than a sector.
            model.append(3, dataSize: 700, to: &log)
            try log.commit()
            model.certain = model.history.count
            if round == 4 {
                _ = try Purge.run(disk.directories, keeping: 3, in: disk.fileSystem)
            }
        }
        // The leader never had the last transactions, so truncate to before the newest snapshot and
        // log.
        try log.roll()
        model.append(2, dataSize: 30, to: &log)
        try log.commit()
        model.certain = model.history.count
        try Self.snapshot(Zxid(Int64(model.certain)), disk)
        let target = model.history.count - 5
        log.reset()
        model.certain = target
        let outcome = try disk.directories.truncateHistory(
            to: Zxid(Int64(target)), in: disk.fileSystem)
        #expect(outcome != .needsSnapshot)
        model.history.removeLast(5)
        model.append(3, dataSize: 77, to: &log)
        try log.commit()
        model.certain = model.history.count
    }

    static func snapshot(_ zxid: Zxid, _ disk: TestDisk) throws(StorageError) {
        var writer = try SnapshotFileWriter(
            zxid, in: disk.directories.snapshots, of: disk.fileSystem)
        try writer.append(
            SnapshotItem.encodeBody([
                .znode("", data: Array(zxid.hex.utf8), aclIndex: -1, StatPersisted())
            ]))
        _ = try writer.finish(SnapshotTrailer(digest: nil, lastZxid: zxid))
    }

    /// Recovers the database and compares it with the expected history.
    static func check(_ disk: TestDisk, _ model: Model, _ place: String) throws -> Int {
        let (database, report) = try disk.recover()
        let base = Int(report.snapshotZxid?.rawValue ?? 0)
        let last = Int(report.lastZxid.rawValue)
        #expect(last >= model.certain, "\(place): acknowledged transactions are lost")
        #expect(last <= model.history.count, "\(place): transactions from nowhere")
        #expect(base <= last)
        let expected = Array(model.history[min(base, last)..<min(last, model.history.count)])
        #expect(database.entries == expected, "\(place): another history came back")
        let epochs = EpochFiles(disk.directories, in: disk.fileSystem)
        let accepted = try epochs.start(lastZxid: report.lastZxid).accepted
        #expect(accepted >= model.accepted.certain, "\(place): a promise is forgotten")
        #expect(accepted <= model.accepted.attempted)
        return last
    }

    /// Returns the number of changes in a complete run.
    static func changeCount() throws -> Int {
        let disk = try TestDisk()
        var model = Model()
        try Self.live(disk, &model)
        _ = try check(disk, model, "without a crash")
        return disk.fileSystem.changeCount
    }

    private func run(
        _ fault: SimulatedFileSystem.Fault, seed: UInt64, alsoIn recoveryChange: Int?
    ) throws {
        for point in 0..<(try Self.changeCount()) {
            let place = "change \(point), seed \(seed)"
            let disk = try TestDisk()
            var model = Model()
            disk.fileSystem.fail(after: point, with: fault)
            try? Self.live(disk, &model)
            let luck = seed &* 1_000_003 &+ UInt64(point)
            disk.fileSystem.crash(seed: luck)
            if let recoveryChange {
                disk.fileSystem.fail(after: recoveryChange, with: .crash)
                _ = try? disk.recover()
                disk.fileSystem.crash(seed: luck &+ 100)
            }
            let last = try Self.check(disk, model, place)
            // The server continues from the recovered history, which must then be durable too.
            model.history.removeLast(model.history.count - last)
            model.certain = last
            var log = disk.log()
            model.append(5, dataSize: 99, to: &log)
            try log.commit()
            model.certain = model.history.count
            disk.fileSystem.crash(seed: luck &+ 200)
            _ = try Self.check(disk, model, place + ", second life")
        }
    }

    @Test(arguments: seeds)
    func `a loss of power at any change loses no acknowledged data`(seed: UInt64) throws {
        try run(.crash, seed: seed, alsoIn: nil)
    }

    @Test(arguments: seeds)
    func `a loss of power during the recovery loses no acknowledged data`(seed: UInt64) throws {
        try run(.crash, seed: seed, alsoIn: Int(seed % 4))
    }

    @Test(arguments: seeds)
    func `an error at any change and a later loss of power lose no data`(seed: UInt64) throws {
        try run(.error(.inputOutput), seed: seed, alsoIn: nil)
    }

    @Test(arguments: seeds)
    func `a leader's database replaces the history, or leaves its beginning`(seed: UInt64) throws {
        // The server's own history ends at 20. One snapshot of the leader is beyond it, the other
        // is not.
        for sent in [100, 10] as [Int64] {
            for point in 0..<60 {
                let disk = try TestDisk()
                try disk.writeSnapshot(.zero)
                try disk.writeLog(1...7)
                try disk.writeLog(8...20)
                try disk.writeSnapshot(Zxid(9))
                try disk.writeSnapshot(Zxid(18))
                disk.fileSystem.fail(after: point, with: .crash)
                var isDone = false
                do throws(StorageError) {
                    try Self.snapshot(Zxid(sent), disk)
                    try disk.directories.keepOnlySnapshot(
                        DataFile(.snapshot, Zxid(sent), in: disk.directories.snapshots),
                        in: disk.fileSystem)
                    isDone = true
                } catch {
                    #expect(error.code == .crashed)
                }
                disk.fileSystem.crash(seed: seed &* 1_000_003 &+ UInt64(point))
                let (database, report) = try disk.recover()
                let base = try #require(report.snapshotZxid).rawValue
                // The rest of the old log continues from the snapshot without a gap.
                let left = database.replayed.map(\.rawValue)
                let next = (base + 1)...(base + Int64(max(left.count, 1)))
                #expect(left == Array(next.prefix(left.count)))
                if isDone {
                    #expect(base == sent)
                    #expect(left.isEmpty)
                } else if base == sent {
                    // The old history is gone, or it matches the new snapshot.
                    #expect(left.isEmpty || report.lastZxid == Zxid(20))
                } else {
                    // The old history is kept at least up to its newest snapshot.
                    #expect(base == 18)
                }
            }
        }
    }
}
