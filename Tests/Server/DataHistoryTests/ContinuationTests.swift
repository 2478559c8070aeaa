import AviaryRecords
import DataHistory
import Simulation
import Storage
import Testing

@Test func `a history continues with other members and without its former sessions`() throws {
    let disk = try HistoryDisk()
    try disk.snapshot(0)
    try disk.log(1...5)
    let place = try DataPlace(at: "/data", in: disk.fileSystem)
    let snapshot = try #require(place.snapshots.first)
    let history = try Continuation(
        place, from: snapshot, to: Zxid(4), endedSessions: [SessionID(8), SessionID(7)], at: 99_000)
    let new = DataDirectories(data: "/new")
    try history.write(to: new, in: disk.fileSystem)

    var scan = try LogScan(try DataPlace(new, in: disk.fileSystem).logs, in: disk.fileSystem)
    var written: [Transaction] = []
    while let (entry, _, _) = try scan.next() {
        written.append(try Transaction(decoding: entry.bytes))
    }
    // Clients have not seen anything that is later.
    let start = Zxid(epoch: Epoch(1000), counter: 0).rawValue
    #expect(written.map(\.header.zxid.rawValue) == [1, 2, 3, 4] + (1...3).map { start + $0 })
    #expect(written[4].body == .setData("/zookeeper/config", data: [], version: -1))
    #expect(
        written[5...].map(\.body) == [
            .closeSession(ephemerals: nil), .closeSession(ephemerals: nil),
        ])
    #expect(written[5...].map(\.header.session) == [SessionID(7), SessionID(8)])
    #expect(written.last?.header.time == 99_000)
}

@Test(arguments: [false, true])
func `other restores change a history only if it reaches all servers`(reachesAll: Bool) throws {
    let disk = try HistoryDisk()
    try disk.snapshot(0)
    try disk.log(1...5)
    let place = try DataPlace(at: "/data", in: disk.fileSystem)
    let history = try Continuation(
        place, from: try #require(place.snapshots.first), to: Zxid(5), endedSessions: [], at: 0,
        reachesAllServers: reachesAll, epochOfOthers: Epoch(7000))
    let new = DataDirectories(data: "/new")
    try history.write(to: new, in: disk.fileSystem)
    let files = EpochFiles(new, in: disk.fileSystem)
    let (stored, origin) = (try files.stored(), try files.origin())
    let epoch = Epoch(reachesAll ? 8000 : 1000)
    #expect(stored.current == epoch && stored.accepted == epoch && origin.first == epoch)
    #expect(origin.next == (reachesAll ? .zero : Epoch(8000)) && history.nextEpoch == Epoch(8000))
    // The files of one history say nothing about the next one in the same directory.
    try files.write(EpochFiles.Origin(first: .zero, next: .zero))
    #expect(try files.origin() == EpochFiles.Origin(first: .zero, next: .zero))
}

@Test func `damage before the snapshot does not matter`() throws {
    let disk = try HistoryDisk()
    try disk.snapshot(0)
    try disk.log(1...3)
    try disk.snapshot(3)
    try disk.log(4...6)
    disk.fileSystem.damage("/data/version-2/log.1", at: 40)
    let place = try DataPlace(at: "/data", in: disk.fileSystem)
    let history = try Continuation(
        place, from: try #require(place.snapshots.last), to: Zxid(6), endedSessions: [], at: 0)
    try history.write(to: DataDirectories(data: "/new"), in: disk.fileSystem)
    #expect(try disk.fileSystem.exists("/new/version-2/snapshot.3"))
}

@Test func `a history continues from a snapshot that the log does not complete`() throws {
    let disk = try HistoryDisk()
    // This snapshot has a part of what came up to 9, and the log is damaged after 6.
    try disk.snapshot(4, last: 9)
    try disk.log(1...9)
    try disk.damage("/7")
    let place = try DataPlace(at: "/data", in: disk.fileSystem)
    let history = try Continuation(
        place, from: try #require(place.snapshots.last), to: Zxid(6), after: Epoch(3),
        endedSessions: [], at: 0)
    try history.write(to: DataDirectories(data: "/new"), in: disk.fileSystem)
    let new = try DataPlace(at: "/new", in: disk.fileSystem)
    #expect(new.logs.map(\.zxid) == [Zxid(5)])
    var scan = try LogScan(new.logs, in: disk.fileSystem)
    var last = Zxid.zero
    while let (entry, _, _) = try scan.next() { last = entry.zxid }
    // Clients may have seen the third epoch.
    #expect(last.epoch == Epoch(1003))
}

@Test func `later writes are listed, also after damage`() throws {
    let disk = try HistoryDisk()
    try disk.snapshot(0)
    try disk.log(1...9)
    let place = try DataPlace(at: "/data", in: disk.fileSystem)
    try disk.damage("/6")
    var later = LaterWrites()
    try later.read(place, after: Zxid(5))
    #expect(later.count == 3 && later.last == Zxid(9) && later.time == 9000)
    #expect(later.changed == [Path("/7"), Path("/8"), Path("/9")])
    // Another server has the same ones.
    try later.read(place, after: Zxid(2))
    #expect(later.count == 6 && later.last == Zxid(9))
}
