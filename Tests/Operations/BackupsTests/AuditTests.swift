// How a backup reads its own files back, and what it may delete because of them.

import AviaryRecords
import DataHistory
import Storage
import Testing

@testable import Backups

@Test func `the end of a part is read back when another one follows`() throws {
    let disk = BackupDisk()
    try disk.snapshot(1, 1)
    try disk.begin(1, at: 1)
    try disk.log(1, 2...50)
    let part = BackupFolder.place(1, in: disk.path)
    let log = try DataPlace(at: part, in: disk.fileSystem).logs[0]
    let file = try disk.fileSystem.open(log.path, .update)
    let byte = try file.read(at: 200, count: 1)[0]
    try file.write([byte ^ 1].rawSpan, at: 200)
    let auditor = Auditor(of: disk.path)
    auditor.readAll()
    // The observer may still write this log.
    #expect(auditor.takeDamage().isEmpty && auditor.checked(in: part) == Zxid(1))
    try disk.snapshot(2, 70)
    auditor.readAll()
    // A program that ends now has reported nothing, so the next one must.
    let next = Auditor(of: disk.path)
    next.readAll()
    let found = next.takeDamage()
    #expect(found.map(\.file) == [log] && found.map(\.part) == [part])
    next.readAll()
    #expect(next.takeDamage().isEmpty)
    // The disk is full, so the next part cannot begin yet.
    next.postpone(found[0])
    #expect(next.takeDamage().count == 1)
    // So the next program must find it again.
    let other = Auditor(of: disk.path)
    other.readAll()
    #expect(other.takeDamage().count == 1)
    next.settled(found[0])
    let last = Auditor(of: disk.path)
    last.readAll()
    #expect(last.takeDamage().isEmpty && last.checked(in: part) == Zxid(1))
}

@Test func `a snapshot whose log is damaged replaces no older one`() throws {
    let disk = BackupDisk()
    try disk.snapshot(1, 1)
    var writer = try SnapshotFileWriter(Zxid(10), in: disk.directory(1), of: disk.fileSystem)
    try writer.append(
        SnapshotItem.encodeBody([.znode("", data: [], aclIndex: -1, StatPersisted())]))
    _ = try writer.finish(
        SnapshotTrailer(digest: SnapshotDigest(zxid: Zxid(40), digest: 0), lastZxid: Zxid(40)))
    try disk.log(1, 2...50)
    let place = try DataPlace(at: disk.path, in: disk.fileSystem)
    let content = try disk.fileSystem.open(place.logs[0].path, .update)
    let byte = try content.read(at: 1500, count: 1)[0]
    try content.write([byte ^ 1].rawSpan, at: 1500)
    var audit = FileAudit(nil)
    var outcomes: [FileAudit.Outcome] = []
    while let outcome = audit.next(of: place) { outcomes.append(outcome) }
    #expect(outcomes.count == 2 && audit.snapshot == Zxid(1))
    var later = FileAudit(audit.text)
    #expect(later.snapshot == Zxid(1) && later.next(of: place) == nil)
}
