// How the stream of a backup follows logs that grow, change their epoch, or are damaged.

import AviaryJute
import AviaryRecords
import DataHistory
import Storage
import Testing

@testable import Backups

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
