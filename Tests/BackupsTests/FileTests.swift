// The files of a backup: parts of the history, the way to a moment, damage, and the stream.

import AviaryJute
import AviaryRecords
import DataHistory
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
}

@Test func `a follower continues where the log ended`() throws {
    let disk = BackupDisk()
    let directory = try disk.directory(1)
    var log = TransactionLog(in: directory, of: disk.fileSystem)
    var follower = LogFollower(after: Zxid(2), in: directory, of: disk.fileSystem)
    #expect(try follower.next(bytesMax: 1000).isEmpty)
    for zxid in 1...4 as ClosedRange<Int64> { log.append(BackupDisk.entry(zxid)) }
    try log.commit()
    #expect(try follower.next(bytesMax: 1000).map(\.zxid.rawValue) == [3, 4])
    #expect(try follower.next(bytesMax: 1000).isEmpty)
    log.append(BackupDisk.entry(5))
    try log.roll()
    log.append(BackupDisk.entry(6))
    try log.commit()
    #expect(try follower.next(bytesMax: 1).map(\.zxid.rawValue) == [5])
    #expect(try follower.next(bytesMax: 1000).map(\.zxid.rawValue) == [6])
    try log.roll()
    log.append(BackupDisk.entry(9))
    try log.commit()
    #expect(throws: StorageError.self) { try follower.next(bytesMax: 1000) }
}

@Test(arguments: [false, true])
func `a new epoch hides no damage from a follower`(isDamaged: Bool) throws {
    let disk = BackupDisk()
    let later = Zxid(epoch: Epoch(1), counter: 1).rawValue
    try disk.log(1, 1...20)
    try disk.log(1, later...later)
    if isDamaged {
        let file = try disk.fileSystem.open(disk.directory(1) + "/log.1", .update)
        let byte = try file.read(at: 600, count: 1)[0]
        try file.write([byte ^ 1].rawSpan, at: 600)
    }
    var follower = LogFollower(after: .zero, in: try disk.directory(1), of: disk.fileSystem)
    let count = try follower.next(bytesMax: 1 << 20).count
    #expect(isDamaged ? (1..<20).contains(count) : count == 20)
    let rest = try? follower.next(bytesMax: 1 << 20)
    #expect(rest?.map(\.zxid.rawValue) == (isDamaged ? nil : [later]))
}

@Test func `the stream is a tar with a snapshot and logs`() throws {
    let disk = BackupDisk()
    try disk.snapshot(1, 1)
    try disk.begin(1, at: 1)
    try disk.log(1, 2...5)
    var stream = BackupStream(disk.path, in: disk.fileSystem)
    var tar: [UInt8] = []
    while case let bytes = try stream.next(now: 7000), !bytes.isEmpty { tar += bytes }
    #expect(tar.count % TarHeader.blockSize == 0 && stream.position?.zxid == Zxid(5))
    var names: [String] = []
    var offset = 0
    while offset < tar.count {
        let name = tar[offset...].prefix { $0 != 0 }
        names.append(String(decoding: name, as: UTF8.self))
        let size = String(decoding: tar[offset + 124..<offset + 135], as: UTF8.self)
        let length = try #require(Int(size, radix: 8))
        let content = offset + TarHeader.blockSize
        if names.last?.hasSuffix("log.2") == true {
            let image = LogImage.make((2...5).map(BackupDisk.entry))
            #expect(Array(tar[content..<content + length]) == image)
        }
        offset = content + length + TarHeader.padding(after: Int64(length)).count
    }
    #expect(
        names == [
            "history-1/since", "history-1/version-2/snapshot.1", "history-1/version-2/log.2",
        ])
}

@Test(arguments: [nil, 0, 1] as [Int?])
func `a stream does not call a damaged part complete`(damaged: Int?) throws {
    let disk = BackupDisk()
    try disk.snapshot(1, 1)
    try disk.begin(1, at: 1)
    try disk.log(1, 2...20)
    try disk.log(1, 21...40)
    let part = BackupFolder.place(1, in: disk.path)
    if let damaged {
        let log = try DataPlace(at: part, in: disk.fileSystem).logs[damaged]
        let file = try disk.fileSystem.open(log.path, .update)
        let byte = try file.read(at: 600, count: 1)[0]
        try file.write([byte ^ 1].rawSpan, at: 600)
    }
    var stream = BackupStream(disk.path, in: disk.fileSystem)
    while try !stream.next(now: 7000).isEmpty {}
    // At the first look, the observer could be writing that record.
    #expect(try stream.next(now: 7000).isEmpty)
    // What lies before the damage is sent.
    let last = try #require(stream.position?.zxid.rawValue)
    #expect((damaged.map { [3..<20, 22..<40][$0] } ?? 40..<41).contains(last))
    #expect(stream.damage?.part == (damaged == nil ? nil : part))
    try BackupFolder.end(part, at: 60_000, in: disk.fileSystem)
    try disk.snapshot(2, 70)
    try disk.begin(2, at: 70)
    let name = try stream.next(now: 7000).prefix { $0 != 0 }
    #expect(
        String(decoding: name, as: UTF8.self)
            == (damaged == nil ? "history-1/until" : "history-2/since"))
    #expect(stream.damage == nil)
}

@Test func `a later stream leaves no gap after the former one`() throws {
    let disk = BackupDisk()
    for (part, first) in [(1, 1), (2, 20), (3, 40)] as [(Int, Int64)] {
        try disk.snapshot(part, first)
        try disk.begin(part, at: first)
        try disk.log(part, first + 1...first + 5)
        try disk.snapshot(part, first + 5)
    }
    /// Returns the files in a stream, without the beginnings of the parts.
    func names(after former: KeepRule.Position?) throws -> [String] {
        var stream = BackupStream(disk.path, in: disk.fileSystem, after: former)
        var names: [String] = []
        while case let bytes = try stream.next(now: 7000), !bytes.isEmpty {
            for offset in stride(from: 0, to: bytes.count, by: TarHeader.blockSize) {
                let name = String(decoding: bytes[offset...].prefix { $0 != 0 }, as: UTF8.self)
                if name.hasPrefix("history-"), !name.hasSuffix("since") { names.append(name) }
            }
        }
        return names
    }
    #expect(try names(after: nil) == ["history-3/version-2/snapshot.2d"])
    let second = BackupFolder.place(2, in: disk.path)
    #expect(
        try names(after: KeepRule.Position(part: second, zxid: Zxid(22))) == [
            "history-2/version-2/snapshot.14", "history-2/version-2/log.15",
            "history-3/version-2/snapshot.28", "history-3/version-2/log.29",
        ])
    // The files are gone.
    let gone = KeepRule.Position(part: second, zxid: Zxid(2))
    #expect(try names(after: gone) == ["history-3/version-2/snapshot.2d"])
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
