import AviaryRecords
import Simulation
import Storage
import Testing

/// Reads logs for people and tools.
struct LogScanTests {
    /// Returns the transactions from 6 on, and whether an earlier log is damaged.
    private func scan(_ disk: TestDisk) throws(StorageError) -> (zxids: [Zxid], isDamaged: Bool) {
        let logs = try DataFile.list(.log, in: disk.directories.logs, of: disk.fileSystem)
        var scan = try LogScan(logs, from: Zxid(6), in: disk.fileSystem)
        var found: [Zxid] = []
        while let (entry, _, _) = try scan.next() { found.append(entry.zxid) }
        return (found, scan.earlierDamage != nil)
    }

    @Test func `two logs that overlap are one history`() throws {
        let disk = try TestDisk()
        try disk.writeLog(1...9)
        try disk.writeLog(6...7)
        let found = try scan(disk)
        #expect(found.zxids == zxids(6...9) && !found.isDamaged)
    }

    @Test func `damage before the log that begins with the start is passed over`() throws {
        let disk = try TestDisk()
        try disk.writeLog(1...5)
        try disk.writeLog(6...8)
        disk.fileSystem.damage("/log/version-2/log.1", at: 60)
        let found = try scan(disk)
        #expect(found.zxids == zxids(6...8) && found.isDamaged)
        // Damage after the start is not.
        disk.fileSystem.damage("/log/version-2/log.6", at: 60)
        #expect(throws: StorageError.self) { try scan(disk) }
    }

    @Test func `an empty log replaces no damaged one`() throws {
        let disk = try TestDisk()
        try disk.writeLog(1...5)
        let header = try #require(disk.fileSystem.content(of: "/log/version-2/log.1")).prefix(16)
        disk.fileSystem.install(Array(header), at: "/log/version-2/log.6")
        #expect(try scan(disk).zxids.isEmpty)
        disk.fileSystem.damage("/log/version-2/log.1", at: 60)
        #expect(throws: StorageError.self) { try scan(disk) }
    }
}
