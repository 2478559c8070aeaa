import AviaryJute
import AviaryRecords
import Salvage
import Simulation
import Storage
import Testing

/// The disk of a server in epoch 1.
private struct WreckedDisk {
    let fileSystem = SimulatedFileSystem()
    let directories = DataDirectories(data: "/data")

    init() throws {
        try directories.prepare(in: fileSystem)
        var writer = try SnapshotFileWriter(.zero, in: directories.snapshots, of: fileSystem)
        let members = Array("server.1=a:1:2:participant\nversion=0".utf8)
        try writer.append(
            SnapshotItem.encodeBody([
                .session(SessionID(7), timeout: 1000),
                .znode("", data: [], aclIndex: -1, StatPersisted()),
                .znode("/zookeeper", data: [], aclIndex: -1, StatPersisted()),
                .znode("/zookeeper/config", data: members, aclIndex: -1, StatPersisted()),
            ]))
        _ = try writer.finish(SnapshotTrailer(digest: nil, lastZxid: .zero))
        let epochs = EpochFiles(directories, in: fileSystem)
        try epochs.writeAccepted(Epoch(2))
        try epochs.writeCurrent(Epoch(1))
    }

    /// Writes a snapshot that was begun after one transaction and complete after another.
    func snapshot(_ begun: UInt32, through ended: UInt32, owner: SessionID) throws {
        let zxids = [begun, ended].map { Zxid(epoch: Epoch(1), counter: $0) }
        var writer = try SnapshotFileWriter(zxids[0], in: directories.snapshots, of: fileSystem)
        var stat = StatPersisted()
        stat.ephemeralOwner = owner.rawValue
        try writer.append(
            SnapshotItem.encodeBody([
                .znode("", data: [], aclIndex: -1, StatPersisted()),
                .znode("/mine", data: [], aclIndex: -1, stat),
            ]))
        _ = try writer.finish(SnapshotTrailer(digest: nil, lastZxid: zxids[1]))
    }

    /// Changes a byte in the transaction of a path.
    func damage(_ path: String) throws {
        let log = try #require(try logs.first)
        let content = try #require(fileSystem.content(of: log.path))
        let place = try #require(content.firstRange(of: Array(path.utf8)))
        fileSystem.damage(log.path, at: Int64(place.lowerBound))
    }

    /// Logs transactions from 0x100000001 on.
    func log(_ bodies: [TransactionBody]) throws {
        var log = TransactionLog(in: directories.logs, of: fileSystem)
        for (place, body) in bodies.enumerated() {
            let zxid = Zxid(epoch: Epoch(1), counter: UInt32(place + 1))
            let header = TransactionHeader(
                session: SessionID(9), cxid: Xid(1), zxid: zxid, time: Int64(place + 1) * 1000,
                type: body.type)
            var writer = JuteWriter()
            Transaction(header: header, body: body).write(to: &writer)
            log.append(LogEntry(zxid: zxid, bytes: writer.copyBytes()))
        }
        try log.commit()
    }

    var logs: [DataFile] {
        get throws { try DataFile.list(.log, in: directories.logs, of: fileSystem) }
    }

    func remains(of server: ServerID? = ServerID(1)) throws -> Remains? {
        try Remains.read(
            snapshots: try DataFile.list(.snapshot, in: directories.snapshots, of: fileSystem),
            logs: try logs, epochs: EpochFiles(directories, in: fileSystem), of: server,
            in: fileSystem)
    }
}

private func set(_ path: Path) -> TransactionBody { .setData(path, data: [1], version: 1) }

@Test func `a disk tells its epochs, its end, its members and its open sessions`() throws {
    let disk = try WreckedDisk()
    let next = Array("server.1=a:1:2:participant\nserver.2=b:1:2:participant\nversion=9".utf8)
    try disk.log([
        .createSession(timeout: 1000),
        .reconfig("/zookeeper/config", data: next, version: -1), set("/a"),
    ])
    let found = try #require(try disk.remains())
    #expect(found.promised == Epoch(2) && found.epoch == Epoch(1) && found.damage == nil)
    #expect(found.last == Zxid(epoch: Epoch(1), counter: 3) && found.time == 3000)
    #expect(found.sessions == [SessionID(7), SessionID(9)])
    #expect(found.members.map(\.voters.count) == [1, 2])
    #expect(found.members.last?.version == Zxid(epoch: Epoch(1), counter: 2).rawValue)
}

@Test func `a log of an epoch that the server has not promised counts only on request`() throws {
    let disk = try WreckedDisk()
    var log = TransactionLog(in: disk.directories.logs, of: disk.fileSystem)
    let zxid = Zxid(epoch: Epoch(90), counter: 1)
    let header = TransactionHeader(
        session: SessionID(9), cxid: Xid(1), zxid: zxid, time: 1, type: .setData)
    var writer = JuteWriter()
    Transaction(header: header, body: set("/a")).write(to: &writer)
    log.append(LogEntry(zxid: zxid, bytes: writer.copyBytes()))
    try log.commit()
    let error = #expect(throws: StorageError.self) { try disk.remains() }
    #expect(error?.message.contains("remove acceptedEpoch and currentEpoch") == true)
    for name in ["acceptedEpoch", "currentEpoch"] {
        try disk.fileSystem.remove("\(disk.directories.snapshots)/\(name)")
    }
    #expect(try disk.remains()?.last == zxid)
}

@Test func `damage ends the history, and what follows it is only evidence`() throws {
    let disk = try WreckedDisk()
    try disk.log((1...9).map { set("/z\($0)") })
    try disk.damage("/z5")
    let log = try #require(try disk.logs.first)
    let found = try #require(try disk.remains())
    #expect(found.last == Zxid(epoch: Epoch(1), counter: 4))
    #expect(found.damage?.path == log.path)
    var later: [UInt32] = []
    try LogRemnants.read(log, after: found.last, in: disk.fileSystem) {
        later.append($0.zxid.counter)
    }
    #expect(later == [6, 7, 8, 9])
}

@Test func `a copy without epochs is a backup`() throws {
    let disk = try WreckedDisk()
    try disk.log([set("/a")])
    #expect(try disk.remains(of: nil)?.epoch == Epoch(1))
    try disk.fileSystem.remove("/data/version-2/currentEpoch")
    #expect(try disk.remains(of: nil)?.epoch == nil)
    // A server has its epoch in the log, too.
    #expect(try disk.remains()?.epoch == Epoch(1))
}

@Test func `a disk without a snapshot has no history`() throws {
    let disk = try WreckedDisk()
    try disk.fileSystem.remove("/data/version-2/snapshot.0")
    #expect(try disk.remains() == nil)
    try disk.log([set("/a")])
    #expect(throws: StorageError.self) { try disk.remains() }
}

@Test func `a damaged log can leave a part of what a snapshot has`() throws {
    let disk = try WreckedDisk()
    try disk.log((1...9).map { set("/z\($0)") })
    try disk.snapshot(3, through: 8, owner: SessionID(11))
    try disk.damage("/z6")
    // The first snapshot leads to the same end, and has nothing of what comes later.
    let whole = try #require(try disk.remains())
    #expect(whole.last.counter == 5 && whole.snapshot?.zxid == .zero && whole.partlyThrough == nil)
    try disk.fileSystem.remove("/data/version-2/snapshot.0")
    let part = try #require(try disk.remains())
    #expect(part.last.counter == 5 && part.partlyThrough?.counter == 8 && part.damage != nil)
    // No other file knows the session.
    #expect(part.sessions.contains(SessionID(11)))
}

@Test func `a history goes on after damage before its snapshot, which stops a server`() throws {
    let disk = try WreckedDisk()
    try disk.log((1...4).map { set("/z\($0)") })
    try disk.snapshot(4, through: 4, owner: SessionID(11))
    var log = TransactionLog(in: disk.directories.logs, of: disk.fileSystem)
    let zxid = Zxid(epoch: Epoch(1), counter: 5)
    var writer = JuteWriter()
    Transaction(
        header: TransactionHeader(
            session: SessionID(9), cxid: Xid(1), zxid: zxid, time: 5000, type: .setData),
        body: set("/z5")
    ).write(to: &writer)
    log.append(LogEntry(zxid: zxid, bytes: writer.copyBytes()))
    try log.commit()
    try disk.damage("/z2")
    let found = try #require(try disk.remains())
    #expect(found.last == zxid && found.partlyThrough == nil)
    #expect(found.damage?.path == (try disk.logs.first?.path))
}
