// Files that are incomplete or have other names, and times that go back.

import AviaryJute
import AviaryRecords
import DataHistory
import Simulation
import Storage
import Testing

extension HistoryDisk {
    /// Returns the zxids and the warnings of `aviary log`, in their order.
    fileprivate func listed(from: Moment? = nil, to: Moment? = nil) throws -> [String] {
        var lines: [String] = []
        try LogListing(DataPlace(at: "/data", in: fileSystem), from: from, to: to).read(
            where: { _ in true }, note: { lines.append(String($0.prefix { $0 != "," })) },
            take: { lines.append($0.header.zxid.description) })
        return lines
    }

    fileprivate func snapshot(
        _ zxid: Int64, _ trailer: SnapshotTrailer, _ znodes: [SnapshotItem] = []
    ) throws {
        var writer = try SnapshotFileWriter(Zxid(zxid), in: directories.snapshots, of: fileSystem)
        try writer.append(
            SnapshotItem.encodeBody([.znode("", data: [], aclIndex: -1, StatPersisted())] + znodes))
        _ = try writer.finish(trailer)
    }

    fileprivate func emptyLog(_ name: String) throws {
        _ = try fileSystem.open("/data/version-2/\(name)", .replace)
    }
}

@Test func `a listing names a gap where it is, and only within its moments`() throws {
    let disk = try HistoryDisk()
    try disk.log(1...2)
    try disk.log(6...7)
    let gap = "The logs have nothing between 0x2 and 0x6"
    #expect(try disk.listed() == ["0x1", "0x2", gap, "0x6", "0x7"])
    #expect(try disk.listed(to: .zxid(Zxid(2))) == ["0x1", "0x2"])
    #expect(try disk.listed(to: .time(1500)) == ["0x1"])
    #expect(try disk.listed(to: .time(4000)) == ["0x1", "0x2", gap])
    #expect(try disk.listed(from: .zxid(Zxid(6))) == ["0x6", "0x7"])
    #expect(try disk.listed(from: .zxid(Zxid(3))) == [gap, "0x6", "0x7"])
    try disk.snapshot(9)
    #expect(try disk.listed().last == "The logs have nothing after 0x7")
}

@Test func `a new epoch is no gap`() throws {
    let disk = try HistoryDisk()
    try disk.log(1...1)
    try disk.log(0x3_0000_0001...0x3_0000_0001)
    try disk.snapshot(0x4_0000_0000)
    #expect(try disk.listed() == ["0x1", "0x300000001"])
}

@Test(
    arguments: [(6, 6, 4), (6, 5, 0), (7, 5, 0), (0, 4, 4), (0, 5, 0)] as [(Int64, Int64, Int64)])
func `without a last zxid, the digest tells where a snapshot ends`(
    digest: Int64, changed: Int64, chosen: Int64
) throws {
    let disk = try HistoryDisk()
    try disk.snapshot(0, .none)
    try disk.log(1...9)
    var stat = StatPersisted()
    stat.mzxid = Zxid(changed)
    try disk.snapshot(
        4, SnapshotTrailer(digest: SnapshotDigest(zxid: Zxid(digest), digest: 0), lastZxid: nil),
        [.znode("/a", data: [], aclIndex: -1, stat)])
    #expect(try disk.restoration(to: .zxid(Zxid(changed))).snapshot.zxid == Zxid(chosen))
}

@Test func `logs from the first transaction need no snapshot`() throws {
    let (whole, purged) = (try HistoryDisk(), try HistoryDisk())
    try whole.log(1...3)
    #expect(try whole.restored(to: .zxid(Zxid(2))).dropLast() == [0, 1, 2])
    try purged.log(2...3)
    let error = #expect(throws: StorageError.self) { try purged.restoration(to: nil) }
    #expect(error?.path == "/data" && error?.message.contains("only with 0x2") == true)
}

@Test func `an empty log is passed over only if the others have everything`() throws {
    let (whole, lacking) = (try HistoryDisk(), try HistoryDisk())
    for disk in [whole, lacking] {
        try disk.snapshot(0)
        try disk.log(1...4)
    }
    try whole.emptyLog("log.3")
    try whole.log(5...6)
    #expect(try whole.restored(to: nil).dropLast() == [0, 1, 2, 3, 4, 5, 6])
    try lacking.emptyLog("log.5")
    try lacking.log(7...8)
    let error = #expect(throws: StorageError.self) { try lacking.restoration(to: nil) }
    #expect(error?.message == "is empty, and may have held the transactions between 0x4 and 0x7")
    #expect(error?.advice.hasSuffix("--to 0x4") == true)
}

@Test func `a restore from which no server starts fails, and leaves no history`() throws {
    let disk = try HistoryDisk()
    try disk.snapshot(
        3, SnapshotTrailer(digest: nil, lastZxid: Zxid(3)),
        [.znode("/no/parent", data: [], aclIndex: -1, StatPersisted())])
    let error = #expect(throws: StorageError.self) { try disk.restored(to: nil) }
    #expect(error?.message.contains("no server starts") == true)
    let left = try DataPlace(DataDirectories(data: "/new"), in: disk.fileSystem)
    #expect(left.logs.isEmpty && left.snapshots.isEmpty)
}

@Test func `an ACL that the table of a snapshot lacks is not shown as open`() throws {
    let disk = try HistoryDisk()
    try disk.snapshot(1, .none, [.znode("/a", data: [], aclIndex: 7, StatPersisted())])
    var lines: [String] = []
    var listing = SnapshotListing(wanted: { _ in true }, show: { lines.append($0.line()) })
    let file = DataFile(.snapshot, Zxid(1), in: disk.directories.snapshots)
    _ = try SnapshotFileReader.read(file, in: disk.fileSystem, into: &listing)
    #expect(lines[0].hasSuffix("world:anyone:cdrwa") && lines[1].hasSuffix("unknown ACL"))
}

@Test(arguments: [
    "2026-12-23 06:17:05,000", "2026-12-23T14:17:05+0800", "2026-12-23 14:17:05 +08:00",
    "2026-12-23 01:17:05-05", "2026-12-23 06:17:05 UTC", "Wed Dec 23 06:17:05 UTC 2026",
    "Wed, 23 Dec 2026 06:17:05 GMT", "Wed, 23 Dec 2026 14:17:05 +0800", "1798006625000",
    HistoryText.time(1_798_006_625_000), CalendarDate.text(milliseconds: 1_798_006_625_000),
])
func `times are read as programs print them`(text: String) {
    #expect(Moment(text) == .time(1_798_006_625_000))
}

@Test(arguments: ["Wed Dec 23 06:17:05 CST 2026", "4294967298", "2026-12-23 06:17+8"])
func `a time that could mean several things is refused`(text: String) {
    #expect(Moment(text) == nil)
}
