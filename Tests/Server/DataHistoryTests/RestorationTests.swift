import AviaryJute
import AviaryRecords
import DataHistory
import Simulation
import Storage
import Testing

/// The files of a server whose transactions are a second apart.
struct HistoryDisk {
    let fileSystem = SimulatedFileSystem()
    let directories = DataDirectories(data: "/data")

    init() throws { try directories.prepare(in: fileSystem) }

    func snapshot(_ zxid: Int64, last: Int64? = nil) throws {
        var writer = try SnapshotFileWriter(Zxid(zxid), in: directories.snapshots, of: fileSystem)
        try writer.append(
            SnapshotItem.encodeBody([.znode("", data: [], aclIndex: -1, StatPersisted())]))
        _ = try writer.finish(SnapshotTrailer(digest: nil, lastZxid: Zxid(last ?? zxid)))
    }

    func log(_ zxids: ClosedRange<Int64>) throws {
        var log = TransactionLog(in: directories.logs, of: fileSystem)
        for zxid in zxids {
            let transaction = Transaction(
                header: TransactionHeader(
                    session: SessionID(1), cxid: Xid(1), zxid: Zxid(zxid), time: zxid * 1000,
                    type: .setData), body: .setData(Path("/\(zxid)"), data: nil, version: 1))
            var writer = JuteWriter()
            transaction.write(to: &writer)
            log.append(LogEntry(zxid: Zxid(zxid), bytes: writer.copyBytes()))
        }
        try log.commit()
    }

    /// Changes a byte in the transaction of a path.
    func damage(_ path: String) throws {
        for log in try DataFile.list(.log, in: directories.logs, of: fileSystem) {
            let content = try #require(fileSystem.content(of: log.path))
            guard let place = content.firstRange(of: Array(path.utf8)) else { continue }
            return fileSystem.damage(log.path, at: Int64(place.lowerBound))
        }
        Issue.record("there is no \(path)")
    }

    func restoration(to moment: Moment?) throws -> Restoration {
        try Restoration(try DataPlace(at: "/data", in: fileSystem), to: moment)
    }

    /// Restores, and returns the transactions that a server would replay.
    func restored(to moment: Moment?) throws -> [Int64] {
        let new = DataDirectories(data: "/new")
        try restoration(to: moment).write(to: new, in: fileSystem, at: 99_000)
        let place = try DataPlace(new, in: fileSystem)
        var scan = try LogScan(place.logs, in: fileSystem)
        var found = place.snapshots.map(\.zxid.rawValue)
        while let (entry, _, _) = try scan.next() { found.append(entry.zxid.rawValue) }
        return found
    }
}

@Test(arguments: [
    (Moment.zxid(Zxid(6)), [4, 5, 6]), (.time(6_500), [4, 5, 6]),
    (.zxid(Zxid(4)), [0, 1, 2, 3, 4]),
    (.zxid(Zxid(2)), [0, 1, 2]), (nil, [9]), (.time(99_000), [9]),
])
func `a history ends at the moment, and then skips epochs`(moment: Moment?, zxids: [Int64]) throws {
    let disk = try HistoryDisk()
    try disk.snapshot(0)
    try disk.log(1...3)
    // This snapshot was begun after 4, and already holds 5.
    try disk.snapshot(4, last: 5)
    try disk.log(4...9)
    try disk.snapshot(9)
    let mark = Zxid(epoch: Epoch(1000), counter: 1).rawValue
    // A snapshot that holds more than the moment is not used.
    #expect(try disk.restored(to: moment) == zxids + [mark])
}

@Test func `a plan says what is lost`() throws {
    let disk = try HistoryDisk()
    try disk.snapshot(0)
    try disk.log(1...5)
    let plan = try disk.restoration(to: .zxid(Zxid(3)))
    #expect(plan.target == Zxid(3) && plan.time == 3000 && plan.end == Zxid(5))
    #expect(plan.leftOutCount == 2 && plan.changed == [Path("/4"), Path("/5")])
}

@Test func `moments that the files do not reach are refused`() throws {
    let disk = try HistoryDisk()
    try disk.snapshot(4)
    try disk.log(5...9)
    #expect(throws: StorageError.self) { try disk.restoration(to: .time(2000)) }
    #expect(throws: StorageError.self) { try disk.restoration(to: .zxid(Zxid(2))) }
    // A log is missing between the snapshot and the moment.
    try disk.log(12...13)
    #expect(throws: StorageError.self) { try disk.restoration(to: .zxid(Zxid(12))) }
}

@Test(arguments: [0, 9] as [Int64])
func `a time is refused if no log says when the snapshot was`(zxid: Int64) throws {
    let disk = try HistoryDisk()
    try disk.snapshot(zxid)
    let error = #expect(throws: StorageError.self) { try disk.restoration(to: .time(2000)) }
    #expect(error?.message.hasPrefix("does not reach back") == true)
    #expect(try disk.restoration(to: nil).target == Zxid(zxid))
}

@Test func `a time is refused if the snapshot goes beyond the log`() throws {
    let disk = try HistoryDisk()
    try disk.snapshot(0)
    try disk.log(1...3)
    try disk.snapshot(9)
    let error = #expect(throws: StorageError.self) { try disk.restoration(to: .time(5000)) }
    #expect(error?.message.hasSuffix("--to 0x3, or --to 0x9") == true)
    #expect(try disk.restoration(to: .zxid(Zxid(3))).target == Zxid(3))
    #expect(try disk.restoration(to: .zxid(Zxid(9))).target == Zxid(9))
    #expect(try disk.restoration(to: .time(2500)).target == Zxid(2))
}

@Test func `the snapshot of a new epoch without transactions refuses no time`() throws {
    let disk = try HistoryDisk()
    try disk.snapshot(0)
    try disk.log(1...3)
    try disk.snapshot(1 << 32)
    #expect(try disk.restoration(to: .time(5000)).leftOutCount == 0)
}

@Test func `a directory with data is never overwritten`() throws {
    let disk = try HistoryDisk()
    try disk.snapshot(0)
    try disk.log(1...2)
    let plan = try disk.restoration(to: nil)
    #expect(throws: StorageError.self) {
        try plan.write(to: disk.directories, in: disk.fileSystem, at: 0)
    }
}

@Test func `restored servers take their members from their own files`() throws {
    let disk = try HistoryDisk()
    try disk.snapshot(0)
    try disk.log(1...2)
    let new = DataDirectories(data: "/new")
    try disk.restoration(to: nil).write(to: new, in: disk.fileSystem, at: 0)
    var scan = try LogScan(try DataPlace(new, in: disk.fileSystem).logs, in: disk.fileSystem)
    var last: Transaction?
    while let (entry, _, _) = try scan.next() { last = try Transaction(decoding: entry.bytes) }
    #expect(last?.body == .setData("/zookeeper/config", data: [], version: -1))
}

@Test func `damage before a later snapshot hides only the moments between them`() throws {
    let disk = try HistoryDisk()
    try disk.snapshot(0)
    try disk.log(1...9)
    try disk.snapshot(9)
    try disk.log(10...12)
    try disk.damage("/5")
    let ends: [(Moment?, Int64?)] = [
        (nil, 12), (.zxid(Zxid(11)), 11), (.zxid(Zxid(9)), 9), (.zxid(Zxid(4)), 4),
        (.time(11_500), 11), (.zxid(Zxid(6)), nil), (.time(6000), nil), (.time(3500), 3),
    ]
    for (moment, end) in ends {
        #expect((try? disk.restoration(to: moment))?.target.rawValue == end, "\(moment as Any)")
    }
}

@Test func `no moment is found where transactions are missing`() throws {
    let disk = try HistoryDisk()
    try disk.snapshot(0)
    try disk.log(1...3)
    // The leader has sent a snapshot after an absence.
    try disk.snapshot(7)
    try disk.log(8...9)
    let ends: [(Moment, Int64?)] = [
        (.zxid(Zxid(3)), 3), (.zxid(Zxid(5)), nil), (.time(5000), nil), (.zxid(Zxid(7)), 7),
        (.time(8000), 8),
    ]
    for (moment, end) in ends {
        #expect((try? disk.restoration(to: moment))?.target.rawValue == end, "\(moment)")
    }
}

@Test func `a snapshot with a part of later transactions is used only if the log is cut`() throws {
    let disk = try HistoryDisk()
    try disk.snapshot(4, last: 9)
    try disk.log(1...9)
    let refusal = #expect(throws: StorageError.self) { try disk.restoration(to: .zxid(Zxid(6))) }
    #expect(refusal?.message.contains("The earliest is 0x9") == true)
    try disk.damage("/7")
    let advice = #expect(throws: StorageError.self) { try disk.restoration(to: nil) }
    #expect(advice?.advice.contains("--to 0x6") == true)
    let found = try disk.restoration(to: .zxid(Zxid(6)))
    #expect(found.target == Zxid(6) && found.partlyThrough == Zxid(9))
}

@Test func `a newest snapshot that cannot be read is not passed over silently`() throws {
    let disk = try HistoryDisk()
    try disk.snapshot(0)
    try disk.log(1...3)
    try disk.snapshot(7)
    disk.fileSystem.damage("/data/version-2/snapshot.7", at: 30)
    let error = #expect(throws: StorageError.self) { try disk.restoration(to: nil) }
    #expect(error?.path == "/data/version-2/snapshot.7")
    #expect(try disk.restoration(to: .zxid(Zxid(3))).target == Zxid(3))
    // An older snapshot and the log lead to the end, and the damaged file is named nevertheless.
    try disk.log(4...9)
    let whole = try disk.restoration(to: nil)
    #expect(whole.target == Zxid(9) && whole.snapshot.zxid == .zero)
    #expect(whole.damage.map(\.path) == ["/data/version-2/snapshot.7"])
}

@Test func `data from a snapshot alone begins at the time of the restore`() throws {
    let disk = try HistoryDisk()
    try disk.snapshot(7)
    let whole = try disk.restoration(to: nil)
    // Nothing of what the snapshot has is lost.
    #expect(whole.target == Zxid(7) && whole.end == Zxid(7) && whole.time == nil)
    let new = DataDirectories(data: "/new")
    try whole.write(to: new, in: disk.fileSystem, at: 99_000)
    let place = try DataPlace(new, in: disk.fileSystem)
    #expect(throws: StorageError.self) { try Restoration(place, to: .time(98_000)) }
    #expect(try Restoration(place, to: .time(99_000)).time == 99_000)
}

@Test func `a refusal names the earliest moment and its time`() throws {
    let disk = try HistoryDisk()
    try disk.snapshot(4)
    try disk.log(3...9)
    let error = #expect(throws: StorageError.self) { try disk.restoration(to: .time(2000)) }
    #expect(error?.message.contains("0x4, or by time 1970-01-01T00:00:04.000Z") == true)
    #expect(try disk.restoration(to: .time(4000)).target == Zxid(4))
}

@Test func `no time before the first transaction is offered as an empty ensemble`() throws {
    let disk = try HistoryDisk()
    try disk.snapshot(0)
    try disk.log(1...3)
    #expect(throws: StorageError.self) { try disk.restoration(to: .time(999)) }
    #expect(try disk.restoration(to: .zxid(.zero)).target == .zero)
}

@Test func `the history tells that a recovery has ended a session`() throws {
    let disk = try HistoryDisk()
    try disk.snapshot(0)
    try disk.log(1...3)
    let place = try DataPlace(at: "/data", in: disk.fileSystem)
    let new = DataDirectories(data: "/new")
    try Continuation(
        place, from: place.snapshots[0], to: Zxid(3), endedSessions: [SessionID(7)], at: 9000
    ).write(to: new, in: disk.fileSystem)
    var history = ZnodeHistory(of: Path("/mine"))
    history.assumeOwner(SessionID(7))
    var scan = try LogScan(DataPlace(new, in: disk.fileSystem).logs, in: disk.fileSystem)
    while let (entry, _, _) = try scan.next() {
        if history.concerns(entry.bytes.rawSpan) {
            history.take(try Transaction(decoding: entry.bytes))
        }
    }
    #expect(history.events.map(\.name) == ["sessionDropped"])
    #expect(history.events[0].account.contains("restored or recovered"))
}
