import AviaryRecords
import Simulation
import Storage
import Testing

/// Reads the log for a learner.
struct LogRangeTests {
    /// Returns the transactions of a range, and the number of pieces.
    private func read(
        _ disk: TestDisk, _ start: Int64, _ end: Int64, bytesMax: Int64 = 1 << 20,
        piece: Int = 1 << 20
    ) throws -> (zxids: [Zxid], pieces: Int) {
        var range = try LogRange(
            after: Zxid(start), through: Zxid(end), bytesMax: bytesMax, in: disk.directories,
            of: disk.fileSystem)
        var found: [Zxid] = []
        var pieces = 0
        while !range.isComplete {
            found += try range.next(bytesMax: piece).map(\.zxid)
            pieces += 1
        }
        return (found, pieces)
    }

    @Test func `a range over several files starts after the learner's last transaction`() throws {
        let disk = try TestDisk()
        try disk.writeLog(3...5)
        try disk.writeLog(6...8)
        #expect(try read(disk, 4, 7).zxids == zxids(5...7))
        #expect(try read(disk, 5, 6).zxids == zxids(6...6))
        #expect(try read(disk, 3, 8).zxids == zxids(4...8))
    }

    @Test func `pieces have the requested size, and at least one transaction`() throws {
        let disk = try TestDisk()
        try disk.writeLog(1...20)
        let single = try read(disk, 1, 20, piece: 1)
        #expect(single.zxids == zxids(2...20))
        #expect(single.pieces == 19)
        #expect(try read(disk, 1, 20).pieces == 1)
    }

    @Test func `an early start, a gap or too many bytes need a snapshot`() throws {
        let disk = try TestDisk()
        try disk.writeLog(3...5)
        try disk.writeLog(7...8)
        #expect(throws: LogRange.Refusal.startMissing) { try read(disk, 2, 5) }
        #expect(throws: LogRange.Refusal.gap(after: Zxid(5))) { try read(disk, 4, 8) }
        #expect(throws: LogRange.Refusal.startMissing) { try read(disk, 6, 8) }
        #expect(throws: LogRange.Refusal.endMissing) { try read(disk, 7, 9) }
        #expect(throws: LogRange.Refusal.tooLarge) { try read(disk, 3, 5, bytesMax: 60) }
        #expect(throws: LogRange.Refusal.startMissing) { try read(try TestDisk(), 3, 5) }
        #expect(try read(disk, 7, 8).zxids == zxids(8...8))
    }

    @Test func `a range continues from one epoch to the next`() throws {
        let disk = try TestDisk()
        try disk.writeLog(1...3, epoch: 1)
        try disk.writeLog(1...2, epoch: 2)
        let found = try read(disk, 0x1_0000_0002, 0x2_0000_0002).zxids
        #expect(found == [0x1_0000_0003, 0x2_0000_0001, 0x2_0000_0002].map(Zxid.init))
        // A learner may be at the start of an epoch, which is no transaction.
        let second = try read(disk, 0x2_0000_0000, 0x2_0000_0002).zxids
        #expect(second == [0x2_0000_0001, 0x2_0000_0002].map(Zxid.init))
        // It must not be at a transaction that this log never had.
        #expect(throws: LogRange.Refusal.startMissing) {
            try read(disk, 0x1_0000_0009, 0x2_0000_0002)
        }
    }

    @Test func `a gap at the end of an epoch is found by the name of a snapshot`() throws {
        let disk = try TestDisk()
        try disk.writeLog(1...3, epoch: 1)
        try disk.writeSnapshot(Zxid(0x1_0000_0007))
        try disk.writeLog(1...2, epoch: 2)
        #expect(throws: LogRange.Refusal.gap(after: Zxid(0x1_0000_0003))) {
            try read(disk, 0x1_0000_0002, 0x2_0000_0002)
        }
    }

    @Test func `an incomplete record at the end of a live log is ignored`() throws {
        let disk = try TestDisk()
        try disk.writeLog(3...5)
        let path = "/log/version-2/log.3"
        let content = try #require(disk.fileSystem.content(of: path))
        disk.fileSystem.install(content + [0, 0, 0, 0, 1, 2, 3], at: path)
        #expect(try read(disk, 3, 5).zxids == zxids(4...5))
    }

    @Test func `damage in the middle and an incomplete end are refused`() throws {
        let disk = try TestDisk()
        try disk.writeLog(1...9)
        try disk.writeLog(10...12)
        let path = "/log/version-2/log.1"
        let content = try #require(disk.fileSystem.content(of: path))
        var damaged = content
        damaged[content.count / 2] ^= 0xff
        disk.fileSystem.install(damaged, at: path)
        #expect(throws: LogRange.Refusal.self) { try read(disk, 1, 12) }
        disk.fileSystem.install(content, at: path)
        let last = "/log/version-2/log.a"
        let end = try #require(disk.fileSystem.content(of: last))
        disk.fileSystem.install(Array(end.dropLast(3)), at: last)
        #expect(throws: LogRange.Refusal.endMissing) { try read(disk, 1, 12) }
    }

    @Test func `a purge between two pieces is an error, not the end`() throws {
        let disk = try TestDisk()
        try disk.writeLog(1...3)
        try disk.writeLog(4...6)
        var range = try LogRange(
            after: Zxid(1), through: Zxid(6), bytesMax: 1 << 20, in: disk.directories,
            of: disk.fileSystem)
        _ = try range.next(bytesMax: 1)
        try disk.fileSystem.remove("/log/version-2/log.4")
        var failed = false
        do throws(LogRange.Refusal) { _ = try range.next(bytesMax: 1 << 20) } catch {
            failed = true
        }
        #expect(failed)
        let isComplete = range.isComplete
        #expect(!isComplete)
    }

    @Test func `a cancelled range stops at once`() throws {
        let disk = try TestDisk()
        try disk.writeLog(1...9)
        var asked = 0
        #expect(throws: LogRange.Refusal.cancelled) {
            _ = try LogRange(
                after: Zxid(1), through: Zxid(9), bytesMax: 1 << 20, in: disk.directories,
                of: disk.fileSystem
            ) {
                asked += 1
                return asked > 3
            }
        }
        #expect(asked == 4)
    }
}
