// The files of a backup: parts of the history, the way to a moment, and damage.

import AviaryJute
import AviaryRecords
import DataHistory
import Foundation
import ServerHosts
import Simulation
import Specs
import Storage
import Testing

@testable import Backups

/// A backup whose transactions are a second apart.
final class BackupDisk {
    let path = "/tmp/aviary-backup-test-\(UInt64.random(in: 0 ... .max))"
    let fileSystem = POSIXFileSystem()

    deinit { try? FileTree.remove(path, in: fileSystem) }

    func directory(_ part: Int) throws -> String {
        let directory = BackupFolder.place(part, in: path) + "/version-2"
        try fileSystem.makeDirectory(directory)
        return directory
    }

    func snapshot(_ part: Int, _ zxid: Int64) throws {
        var writer = try SnapshotFileWriter(Zxid(zxid), in: directory(part), of: fileSystem)
        try writer.append(
            SnapshotItem.encodeBody([.znode("", data: [], aclIndex: -1, StatPersisted())]))
        _ = try writer.finish(SnapshotTrailer(digest: nil, lastZxid: Zxid(zxid)))
    }

    func begin(_ part: Int, at zxid: Int64) throws {
        let text = BackupFolder.Beginning(time: zxid * 1000, zxid: Zxid(zxid)).text
        try AtomicFile.write(
            Array(text.utf8), to: BackupFolder.sinceFile(of: BackupFolder.place(part, in: path)),
            in: fileSystem)
    }

    func log(_ part: Int, _ zxids: ClosedRange<Int64>) throws {
        var log = TransactionLog(in: try directory(part), of: fileSystem)
        for zxid in zxids { log.append(BackupDisk.entry(zxid)) }
        try log.commit()
    }

    static func entry(_ zxid: Int64) -> LogEntry {
        let transaction = Transaction(
            header: TransactionHeader(
                session: SessionID(1), cxid: Xid(1), zxid: Zxid(zxid), time: zxid * 1000,
                type: .setData), body: .setData(Path("/a"), data: nil, version: 1))
        var writer = JuteWriter()
        transaction.write(to: &writer)
        return LogEntry(zxid: Zxid(zxid), bytes: writer.copyBytes())
    }

    /// Returns the last transaction of the way to a moment; nil if there is no way.
    func target(_ moment: DataHistory.Moment?) -> Int64? {
        guard let way = try? BackupFolder(path, in: fileSystem).way(to: moment),
            let restoration = try? Restoration(way.place, to: way.moment)
        else { return nil }
        return restoration.target.rawValue
    }
}

@Test(
    arguments: [
        (DataHistory.Moment.zxid(Zxid(3)), 3), (.zxid(Zxid(5)), 5), (.time(4500), 4),
        // Nothing is known between the two parts.
        (.zxid(Zxid(7)), nil), (.time(7000), nil),
        (.zxid(Zxid(9)), 9), (.time(9500), 9), (.time(11_000), 11), (nil, 12), (.time(99_000), 12),
        (.zxid(Zxid(1)), 1), (.time(500), nil),
    ] as [(DataHistory.Moment?, Int64?)])
func `a moment is found in its part, and no gap is bridged`(
    moment: DataHistory.Moment?, target: Int64?
) throws {
    let disk = BackupDisk()
    try disk.snapshot(1, 1)
    try disk.begin(1, at: 1)
    try disk.log(1, 2...5)
    try disk.snapshot(2, 9)
    try disk.begin(2, at: 9)
    try disk.log(2, 10...12)
    #expect(disk.target(moment) == target)
}

@Test func `an older branch of the history stays reachable by its time`() throws {
    let disk = BackupDisk()
    try disk.snapshot(1, 1)
    try disk.begin(1, at: 1)
    try disk.log(1, 2...8)
    // The servers were restored to 4. Their next transactions have the numbers of lost ones.
    try disk.snapshot(2, 4)
    let text = BackupFolder.Beginning(time: 20_000, zxid: Zxid(4)).text
    try AtomicFile.write(
        Array(text.utf8), to: BackupFolder.place(2, in: disk.path) + "/since", in: disk.fileSystem)
    #expect(disk.target(.time(7000)) == 7)
    #expect(disk.target(.time(21_000)) == 4)
    #expect(disk.target(nil) == 4)
}

@Test func `a flipped byte in a finished file is found`() throws {
    let disk = BackupDisk()
    try disk.snapshot(1, 1)
    try disk.log(1, 2...50)
    try disk.log(1, 51...60)
    let place = { try DataPlace(at: disk.path, in: disk.fileSystem) }
    var audit = FileAudit(nil)
    let log = try place().logs[0]
    #expect(try audit.next(of: place()) == .sound(log))
    #expect(try audit.next(of: place()) == .sound(place().snapshots[0]))
    // The last log is still being written.
    #expect(try audit.next(of: place()) == nil)
    var later = FileAudit(audit.text)
    #expect(try later.next(of: place()) == nil)

    let file = try disk.fileSystem.open(log.path, .update)
    let byte = try file.read(at: 200, count: 1)[0]
    try file.write([byte ^ 1].rawSpan, at: 200)
    var second = FileAudit(nil)
    guard case .damaged(log, let error)? = try second.next(of: place()) else {
        Issue.record("the damage was not found")
        return
    }
    #expect(error.path == log.path && error.offset != nil)
}

@Test func `damage that ended a part hides nothing before it`() throws {
    let disk = BackupDisk()
    try disk.snapshot(1, 1)
    try disk.begin(1, at: 1)
    try disk.log(1, 2...50)
    try disk.log(1, 51...60)
    try disk.snapshot(2, 70)
    try disk.begin(2, at: 70)
    let logs = try DataPlace(at: BackupFolder.place(1, in: disk.path), in: disk.fileSystem).logs
    let file = try disk.fileSystem.open(logs[0].path, .update)
    let byte = try file.read(at: 200, count: 1)[0]
    try file.write([byte ^ 1].rawSpan, at: 200)
    var last = Zxid.zero
    do throws(StorageError) {
        var scan = try LogScan(logs, in: disk.fileSystem)
        while let (entry, _, _) = try scan.next() { last = entry.zxid }
        Issue.record("the damage was not found")
    } catch { #expect(error.code == .damaged) }
    #expect(last > Zxid(2) && last < Zxid(50))
    #expect(disk.target(.zxid(Zxid(2))) == 2)
    #expect(disk.target(.zxid(last)) == last.rawValue)
    #expect(disk.target(.zxid(last.next)) == nil)
}

@Test func `quiet time at the end of a part can be restored`() throws {
    let disk = BackupDisk()
    try disk.snapshot(1, 1)
    try disk.begin(1, at: 1)
    try disk.log(1, 2...5)
    try AtomicFile.write(
        Array(#"{"ensemble":"e","writtenMs":8000,"completeMs":8000,"zxid":"0x5"}"#.utf8),
        to: disk.path + "/status.json", in: disk.fileSystem)
    // The ensemble was restored.
    _ = try BackupParts(path: disk.path).next()
    try disk.snapshot(2, 9)
    try disk.begin(2, at: 9)
    #expect(disk.target(.time(8000)) == 5)
    #expect(disk.target(.time(8001)) == nil)
    #expect(disk.target(.time(9000)) == 9)
}

@Test func `time between two parts is no gap if nothing has changed`() throws {
    let disk = BackupDisk()
    try disk.snapshot(1, 1)
    try disk.begin(1, at: 1)
    try disk.log(1, 2...5)
    try disk.snapshot(2, 5)
    let text = BackupFolder.Beginning(time: 20_000, zxid: Zxid(5)).text
    try AtomicFile.write(
        Array(text.utf8), to: BackupFolder.place(2, in: disk.path) + "/since", in: disk.fileSystem)
    #expect(disk.target(.time(12_000)) == 5)
}

@Test func `damage in an older part is named`() throws {
    let disk = BackupDisk()
    try disk.snapshot(1, 1)
    try disk.begin(1, at: 1)
    try disk.log(1, 2...50)
    try disk.snapshot(2, 70)
    try disk.begin(2, at: 70)
    let log = try DataPlace(at: BackupFolder.place(1, in: disk.path), in: disk.fileSystem).logs[0]
    let file = try disk.fileSystem.open(log.path, .update)
    let byte = try file.read(at: 200, count: 1)[0]
    try file.write([byte ^ 1].rawSpan, at: 200)
    for moment in [DataHistory.Moment.zxid(Zxid(40)), .time(40_000)] {
        let error = #expect(throws: StorageError.self) {
            let way = try BackupFolder(disk.path, in: disk.fileSystem).way(to: moment)
            _ = try Restoration(way.place, to: way.moment)
        }
        #expect(error?.path == log.path && error?.offset != nil)
    }
}

@Test func `a folder of the user with the name of a part is left alone`() throws {
    let disk = BackupDisk()
    try disk.fileSystem.makeDirectory(disk.path + "/history-2024")
    #expect(try BackupFolder.numbers(in: disk.path, of: disk.fileSystem).isEmpty)
    #expect(throws: (any Error).self) { try BackupFiles(at: disk.path) }
    #expect(try disk.fileSystem.list(disk.path) == ["history-2024"])
}

@Test func `a recovered ensemble continues in a new part, and another one is refused`() throws {
    let disk = BackupDisk()
    let files = try BackupFiles(at: disk.path)
    func ensemble(_ identity: String, after former: [String] = []) -> ObservedEnsemble {
        let host = Endpoint(host: "h", port: 1)
        let member = Member(
            id: ServerID(1), quorum: host, election: host, client: nil, role: .participant)
        var ensemble = ObservedEnsemble(
            name: "e", members: Membership(version: 0, members: [member]),
            settings: [ConfigEntry(key: "aviary.ensemble", value: identity)])
        ensemble.formerIdentities = former
        return ensemble
    }
    _ = try files.write(ensemble("e.1"))
    try disk.snapshot(1, 1)
    #expect(throws: (any Error).self) { try files.write(ensemble("e.2")) }
    #expect(try files.write(ensemble("e.2", after: ["e.1"])))
    #expect(try files.part.hasSuffix("history-2"))
    #expect(try !files.write(ensemble("e.2", after: ["e.1"])))
    #expect(throws: (any Error).self) { try files.write(ensemble("e.1")) }
    // An owner that cannot be read is not taken for none.
    let owner = disk.path + "/observer/ensemble"
    try disk.fileSystem.remove(owner)
    try FileManager.default.createSymbolicLink(atPath: owner, withDestinationPath: owner)
    #expect(throws: StorageError.self) { try files.write(ensemble("e.3")) }
}

@Test func `a damaged log is not blamed on the snapshot before it`() throws {
    let disk = BackupDisk()
    var writer = try SnapshotFileWriter(Zxid(1), in: disk.directory(1), of: disk.fileSystem)
    try writer.append(
        SnapshotItem.encodeBody([.znode("", data: [], aclIndex: -1, StatPersisted())]))
    _ = try writer.finish(
        SnapshotTrailer(digest: SnapshotDigest(zxid: Zxid(40), digest: 0), lastZxid: Zxid(40)))
    try disk.log(1, 2...50)
    let place = try DataPlace(at: disk.path, in: disk.fileSystem)
    let file = try disk.fileSystem.open(place.logs[0].path, .update)
    let byte = try file.read(at: 200, count: 1)[0]
    try file.write([byte ^ 1].rawSpan, at: 200)
    var audit = FileAudit(nil)
    guard case .damaged(let found, _)? = audit.next(of: place) else {
        Issue.record("the damage was not found")
        return
    }
    #expect(found == place.logs[0])
}

@Test func `the newest part is the history of the ensemble`() throws {
    let disk = BackupDisk()
    try disk.snapshot(1, 1)
    try disk.begin(1, at: 1)
    try disk.log(1, 2...8)
    // The ensemble went back to 4.
    try disk.snapshot(2, 4)
    try disk.begin(2, at: 4)
    try disk.log(2, 5...6)
    let place = try DataPlace(at: disk.path, in: disk.fileSystem)
    #expect(place.snapshots.map(\.zxid) == [Zxid(4)] && place.logs.map(\.zxid) == [Zxid(5)])
    let backup = try BackupFolder(disk.path, in: disk.fileSystem)
    let gap = try backup.gap(between: backup.parts[0], backup.parts[1])
    #expect(gap.end == Zxid(8) && gap.begin == Zxid(4))
}

@Test func `a header has the checksum that tar expects`() {
    let header = TarHeader.make(name: "a", size: 10, time: 0)
    var sum = 0
    for (index, byte) in header.enumerated() { sum += (148..<156).contains(index) ? 32 : Int(byte) }
    let text = String(decoding: header[148..<154], as: UTF8.self)
    #expect(Int(text, radix: 8) == sum)
    // Eleven octal digits are not enough for this size.
    let large = TarHeader.make(name: "a", size: 1 << 34, time: 0)
    #expect(large[124] == 0x80 && large[131] == 4 && large[132..<136].allSatisfy { $0 == 0 })
}
