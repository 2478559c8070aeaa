import AviaryRecords
import Simulation
import Storage
import Testing

/// What a server keeps when it cuts or replaces its history, and when that goes.
struct FormerHistoryTests {
    private let disk: TestDisk
    private var files: SimulatedFileSystem { disk.fileSystem }

    init() throws {
        disk = try TestDisk()
        try disk.writeSnapshot(.zero)
        try disk.writeLog(1...4)
        try disk.writeLog(5...8)
        try disk.writeSnapshot(Zxid(6))
        try disk.writeLog(9...12)
    }

    private var histories: [FormerHistory] {
        get throws { try FormerHistory.list(disk.directories, in: files) }
    }

    /// Returns the transactions in the logs of a folder.
    private func logged(in folder: String) throws -> [Zxid] {
        var scan = try LogScan(DataFile.list(.log, in: folder, of: files), in: files)
        var found: [Zxid] = []
        while let (entry, _, _) = try scan.next() { found.append(entry.zxid) }
        return found
    }

    @discardableResult
    private func replace(by zxid: Int64, as kind: FormerHistory.Kind?) throws -> FormerHistory? {
        try disk.directories.replaceHistory(
            keepingFormerAs: kind.map { .init($0, Zxid(zxid)) }, in: files, isNotingZxid: false
        ) { () throws(StorageError) in
            try CrashTests.snapshot(Zxid(zxid), disk)
            return DataFile(.snapshot, Zxid(zxid), in: disk.directories.snapshots)
        }
    }

    @Test(arguments: 1...5 as ClosedRange<Int64>)
    func `a cut keeps the whole history in two folders that name each other`(target: Int64) throws {
        _ = try disk.directories.truncateHistory(to: Zxid(target), in: files)
        let former = try #require(try histories.first)
        #expect(
            former.folders == ["/data/version-2/cut-\(target)", "/log/version-2/cut-\(target)"])
        #expect(try logged(in: former.logs) == zxids(1...12))
        #expect(try disk.names(former.snapshots) == ["otherFolder", "snapshot.0", "snapshot.6"])
        #expect(try FormerHistory.otherFolder(of: former.snapshots, in: files) == former.logs)
        #expect(try FormerHistory.otherFolder(of: former.logs, in: files) == former.snapshots)
    }

    @Test func `a cut copies only the end of one log`() throws {
        let free: Int64 = 1 << 20
        files.capacity = free
        let before = try files.freeSpace(at: "/")
        _ = try disk.directories.truncateHistory(to: Zxid(2), in: files)
        #expect(before - (try files.freeSpace(at: "/")) < 100)
    }

    @Test func `an order that removes nothing keeps nothing`() throws {
        #expect(
            try disk.directories.truncateHistory(to: Zxid(12), in: files) == .truncated(former: nil)
        )
    }

    @Test func `a log that a former history shares is not cut again`() throws {
        _ = try disk.directories.truncateHistory(to: Zxid(3), in: files)
        #expect(try disk.directories.truncateHistory(to: Zxid(2), in: files) == .needsSnapshot)
    }

    @Test func `a log that only has the name of a former one is cut`() throws {
        _ = try disk.directories.truncateHistory(to: Zxid(10), in: files)
        try disk.writeLog(11...15)
        _ = try disk.directories.truncateHistory(to: Zxid(13), in: files)
        #expect(try logged(in: disk.directories.logs) == zxids(1...13))
        #expect(
            try Set(histories.map { try logged(in: $0.logs) }) == [zxids(5...12), zxids(5...15)])
    }

    @Test func `so is one that also has its size, as preallocated logs do`() throws {
        _ = try disk.directories.truncateHistory(to: Zxid(8), in: files)
        try disk.writeLog(9...15)
        for folder in try histories.map(\.logs) + [disk.directories.logs] {
            try files.open(folder + "/log.9", .update).truncate(to: 4096)
        }
        #expect(try disk.directories.truncateHistory(to: Zxid(13), in: files) != .needsSnapshot)
    }

    @Test(arguments: 0..<3 as Range<UInt64>, [true, false])
    func `after a loss of power at any change, one place has the whole history`(
        seed: UInt64, isCut: Bool
    ) throws {
        for point in 0..<70 {
            let own = try FormerHistoryTests()
            own.files.fail(after: point, with: .crash)
            if isCut {
                _ = try? own.disk.directories.truncateHistory(to: Zxid(2), in: own.files)
            } else {
                _ = try? own.replace(by: 6, as: .diverged)
            }
            own.files.crash(seed: seed * 100 + UInt64(point))
            let places =
                try [(own.disk.directories.snapshots, own.disk.directories.logs)]
                + own.histories.map { ($0.snapshots, $0.logs) }
            let isWhole = places.contains { snapshots, logs in
                (try? own.logged(in: logs)) == zxids(1...12)
                    && (try? own.files.exists(snapshots + "/snapshot.0")) == true
            }
            #expect(isWhole, "change \(point)")
        }
    }

    @Test func `the empty database of a new server is not kept`() throws {
        for name in try disk.names("/log/version-2") { try files.remove("/log/version-2/" + name) }
        try files.remove("/data/version-2/snapshot.6")
        #expect(try replace(by: 50, as: .cut) == nil)
    }

    @Test func `a snapshot that does not fit leaves the history in place, and no folder`() throws {
        #expect(throws: StorageError.self) {
            try disk.directories.replaceHistory(
                keepingFormerAs: .init(.diverged, Zxid(12)), in: files, isNotingZxid: false
            ) { () throws(StorageError) in throw StorageError(.noSpace, "is full", path: "/data") }
        }
        #expect(try histories.isEmpty && disk.recover().1.lastZxid == Zxid(12))
    }

    @Test(arguments: [FormerHistory.Kind.cut, .diverged, .differing, .replaced])
    func `only the newest cuts stay, and a purge removes no folder`(kind: FormerHistory.Kind) throws
    {
        for zxid in 20...24 as ClosedRange<Int64> { try replace(by: zxid, as: kind) }
        for zxid in 25...28 as ClosedRange<Int64> { try disk.writeSnapshot(Zxid(zxid)) }
        _ = try Purge.run(disk.directories, keeping: 3, in: files)
        #expect(try histories.map(\.label.zxid) == zxids(kind == .cut ? 22...24 : 20...24))
    }

    @Test func `a new cut stays although its zxid is the lowest`() throws {
        for zxid in [20, 21, 22, 3] as [Int64] { try replace(by: zxid, as: .cut) }
        #expect(try histories.map(\.label.zxid.rawValue) == [3, 21, 22])
    }

    @Test func `a history that the leader has needs no copy`() throws {
        _ = try disk.directories.truncateHistory(to: Zxid(10), keepsFormer: false, in: files)
        try replace(by: 20, as: nil)
        #expect(try histories.isEmpty && disk.recover().1.lastZxid == Zxid(20))
    }

    @Test(arguments: 0..<70)
    func `a history is rejected as long as it can be a mixture`(point: Int) throws {
        files.fail(after: point, with: .crash)
        _ = try? replace(by: 7, as: .diverged)
        files.crash(seed: UInt64(point))
        let hasBoth =
            try files.exists("/data/version-2/snapshot.7") && files.exists("/log/version-2/log.5")
        let rejection = try RejectionFile(beside: disk.directories.snapshots, in: files).read()
        #expect(!hasBoth || rejection == .init(.diverged, Zxid(7)))
    }

    @Test func `marks with a wrong byte are not used`() throws {
        let file = EpochMarksFile(disk.directories, in: files)
        let content = EpochMarksFile.Content(snapshot: Zxid(6), marks: [1, 2, 3])
        try file.write(content)
        #expect(try file.read() == content)
        files.damage(file.path, at: 9)
        #expect(try file.read() == nil)
    }

    @Test(arguments: [FormerHistory.Kind.cut, .diverged])
    func `only a cut goes for a disk that is nearly full`(kind: FormerHistory.Kind) throws {
        try replace(by: 20, as: kind)
        let purge = SpacePurge(disk.directories, in: files, isOneDisk: true)
        files.capacity = 8 << 20
        _ = try purge.run(snapshotSize: 6 << 20)
        #expect(try histories.count == 1)
        _ = try purge.run(snapshotSize: 8 << 20)
        #expect(try histories.isEmpty == (kind == .cut))
    }

    @Test func `a start keeps the last record of a log, which has a wrong byte`() throws {
        let path = "/log/version-2/log.9"
        let start = 16 + 3 * recordSize()
        files.damage(path, at: start + 30)
        let record = files.content(of: path)?[Int(start)..<Int(start + recordSize())]
        var options = RecoveryOptions()
        options.keepsTornEnds = true
        #expect(try disk.recover(options).1.lastZxid == Zxid(11))
        #expect(
            files.content(of: "/log/version-2/cut-b/end-of-log.9-from-\(start)")?[...] == record)
    }

    @Test func `the mark of commits ends with its history`() throws {
        CommitMark(disk.directories, in: files).write(Zxid(11))
        #expect(try disk.recover().1.committed == Zxid(11))
        try replace(by: 3, as: .diverged)
        #expect(try disk.recover().1.committed == .zero)
    }

    @Test func `a consent counts once, and not after its end`() throws {
        let consent = EmptyServersConsent(beside: disk.directories.snapshots, in: files)
        try consent.give(until: 100)
        #expect(try [consent.take(at: 100), consent.take(at: 100)] == [true, false])
        try consent.give(until: 100)
        #expect(try !consent.take(at: 101) && !consent.isWaiting)
    }
}
