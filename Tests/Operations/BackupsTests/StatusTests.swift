// What a backup says of itself: how far it is, and from when on a moment can be restored.

import AviaryRecords
import DataHistory
import Specs
import Storage
import Testing

@testable import Backups

@Test func `the first moment goes with the snapshot that leads to it`() throws {
    let disk = BackupDisk()
    let files = try BackupFiles(at: disk.path)
    #expect(try files.earliest() == nil)
    try disk.snapshot(1, 1)
    try disk.begin(1, at: 1)
    try disk.log(1, 2...8)
    #expect(try files.earliest() == 1000)
    try disk.snapshot(1, 5)
    let place = try DataPlace(DataDirectories(data: files.part), in: disk.fileSystem)
    // The log begins before the later snapshot, but nothing leads to these transactions.
    try disk.fileSystem.remove(place.snapshots[0].path)
    let complete = try #require(FileChange.nanoseconds(place.snapshots[1].path)) / 1_000_000
    #expect(try files.earliest() == complete)
    // A part without any snapshot leads nowhere.
    try disk.fileSystem.remove(place.snapshots[1].path)
    #expect(try files.earliest() == nil)
    try disk.snapshot(2, 20)
    try disk.begin(2, at: 20)
    #expect(try files.earliest() == 20_000)
}

@Test func `a backup knows how far an earlier run has come`() throws {
    let disk = BackupDisk()
    let files = try BackupFiles(at: disk.path)
    func end() throws -> BackupEnd? { try BackupEnd(of: files, in: disk.fileSystem) }
    #expect(try end() == nil)
    try disk.snapshot(1, 1)
    try disk.begin(1, at: 1)
    try disk.log(1, 2...8)
    // As after a stream was unpacked.
    #expect(try end() == BackupEnd(zxid: Zxid(8), time: 8000))
    var status = BackupStatus(ensemble: "e", written: 10_000, zxid: Zxid(8).description)
    status.complete = 9500
    try AtomicFile.write(
        Array(status.json.text.utf8), to: files.statusPath, in: disk.fileSystem)
    #expect(try end() == BackupEnd(zxid: Zxid(8), time: 9500))
}

@Test func `a backup that was killed does not count as running`() {
    var status = BackupStatus(ensemble: "e", written: 1000, zxid: "0x8")
    var now: Int64 = 2000
    func awaited(writes: Bool) -> BackupStatus? {
        BackupStatus.awaited(read: { status }, now: { now }) {
            now += 50
            if writes { status.written = now }
        }
    }
    #expect(awaited(writes: true)?.runs(at: now) == true)
    #expect(now == 2050)
    #expect(awaited(writes: false)?.runs(at: now) == false)
    // Nothing has to be awaited after an orderly end.
    (status.isOver, status.written) = (true, now)
    let end = now
    #expect(awaited(writes: false)?.runs(at: now) == false)
    #expect(now == end)
}

@Test func `nothing is deleted because of a clock that is wrong`() throws {
    let disk = BackupDisk()
    let files = try BackupFiles(at: disk.path)
    try disk.snapshot(1, 1)
    try disk.log(1, 2...10)
    try disk.snapshot(1, 10)
    try disk.log(1, 11...60)
    // The clock was not set yet when the second snapshot was written.
    let snapshots = try DataPlace(DataDirectories(data: files.part), in: disk.fileSystem).snapshots
    var parts = try files.list { _ in Zxid(10) }
    parts[0].snapshots = [(snapshots[0], 1000), (snapshots[1], 0)]
    var clock = KeepClock(in: disk.fileSystem)
    func outdated(keep: Int64, at wall: Int64) throws -> Int {
        let known = clock.time(wall, parts, now: 0)
        let time = try #require(known)
        var needed: KeepRule.Position?
        return KeepRule.outdated(
            clock.corrected(parts, latest: time), before: time - keep, needed: &needed
        ).count
    }
    // The last transaction is of 60 s, and the second snapshot of 10 s.
    #expect(try outdated(keep: 55_000, at: 900_000_000) == 0)
    #expect(try outdated(keep: 55_000, at: 60_000) == 0)
    #expect(try outdated(keep: 45_000, at: 60_000) == 1)
    #expect(try outdated(keep: 45_000, at: 50_000) == 0)
}

@Test func `a copied backup gets an observer of its own if the original still exists`() throws {
    let disk = BackupDisk()
    let host = Endpoint(host: "h", port: 1)
    let member = Member(
        id: ServerID(1), quorum: host, election: host, client: nil, role: .participant)
    let ensemble = ObservedEnsemble(
        name: "e", members: Membership(version: 0, members: [member]), settings: [])
    let files = try BackupFiles(at: disk.path)
    _ = try files.write(ensemble)
    try disk.snapshot(1, 1)
    let id = try AtomicFile.read(disk.path + "/observer/id", in: disk.fileSystem)
    let server = try #require(
        Int64(String(decoding: id ?? [], as: UTF8.self).filter { !$0.isNewline }))
    let part = try files.part
    try DataIdentity(ensemble: nil, server: ServerID(server), directory: part)
        .write(in: part, of: disk.fileSystem)
    #expect(try !files.write(ensemble), "the original keeps its id")

    let copy = BackupDisk()
    let copied = try BackupFiles(at: copy.path)
    try copy.snapshot(1, 1)
    for name in ["observer/id", "history-1/identity"] {
        let bytes = try AtomicFile.read(disk.path + "/" + name, in: disk.fileSystem)
        try AtomicFile.write(bytes ?? [], to: copy.path + "/" + name, in: copy.fileSystem)
    }
    #expect(try copied.write(ensemble))
    #expect(try AtomicFile.read(copy.path + "/observer/id", in: copy.fileSystem) != id)
    #expect(try DataIdentity.read(in: copied.part, of: copy.fileSystem) == nil)
}

@Test func `a backup that was copied to another machine gets an observer of its own`() throws {
    let host = Endpoint(host: "h", port: 1)
    let member = Member(
        id: ServerID(1), quorum: host, election: host, client: nil, role: .participant)
    let ensemble = ObservedEnsemble(
        name: "e", members: Membership(version: 0, members: [member]), settings: [])
    let disk = BackupDisk()
    try disk.snapshot(1, 1)
    let identity = DataIdentity(ensemble: nil, server: ServerID(7), directory: "/elsewhere")
    /// Starts the backup on a machine, and returns the id of its observer.
    func id(on machine: String?) throws -> [UInt8]? {
        let files = try BackupFiles(at: disk.path, on: machine)
        _ = try files.write(ensemble)
        defer { try? identity.write(in: disk.path + "/history-1", of: disk.fileSystem) }
        let isKept = try DataIdentity.read(in: files.part, of: disk.fileSystem) != nil
        #expect(isKept == (machine != "b"))
        return try AtomicFile.read(disk.path + "/observer/id", in: disk.fileSystem)
    }
    try identity.write(in: disk.path + "/history-1", of: disk.fileSystem)
    // An earlier release has noted no machine.
    let first = try id(on: nil)
    #expect(try id(on: "a") == first && id(on: nil) == first && id(on: "a") == first)
    #expect(try id(on: "b") != first)
}
