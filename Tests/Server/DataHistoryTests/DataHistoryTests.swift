import AviaryJute
import AviaryRecords
import DataHistory
import Testing

@Test(arguments: [
    ("0x100000002", Moment.zxid(Zxid(0x1_0000_0002))), ("1970-01-02", .time(86_400_000)),
    ("2026-12-23T06:17:05.5Z", .time(1_798_006_625_500)),
    ("2026-12-23 06:17:05", .time(1_798_006_625_000)),
    ("2026-12-23T07:17:05+01:00", .time(1_798_006_625_000)), ("@7", .time(7000)),
    ("2024-02-29", .time(1_709_164_800_000)),
])
func `a moment is a zxid or a time`(text: String, moment: Moment) {
    #expect(Moment(text) == moment)
}

@Test(arguments: [
    "", "0x", "0x+1", "yesterday", "2026-02-29", "2026-13-01", "2026-12-23T25:00", "12:00", "@",
    "2026-12-23T", "2026-12-23T06:17:05.", "2026-12-23T06:17+99:00", "99999999999999999999-01-01",
])
func `other texts are no moment`(text: String) { #expect(Moment(text) == nil) }

/// Transactions with ascending zxids, a second apart.
struct Writer {
    var all: [Transaction] = []

    mutating func write(_ body: TransactionBody, session: Int64 = 5, cxid: Int32 = 3) {
        let number = Int64(all.count + 1)
        all.append(
            Transaction(
                header: TransactionHeader(
                    session: SessionID(session), cxid: Xid(cxid), zxid: Zxid(1 << 32 + number),
                    time: number * 1000, type: body.type), body: body,
                digest: TransactionDigest(treeDigest: UInt64(number))))
    }

    static func create(_ path: String, isEphemeral: Bool = false) -> TransactionBody {
        .create(
            CreateTransaction(
                path: Path(path), data: [1], acl: ACL.open, type: .create, isEphemeral: isEphemeral,
                parentCVersion: 1))
    }

    /// The names of the changes of a path, read as `aviary history` does.
    func changes(of path: String) -> [String] {
        var history = ZnodeHistory(of: Path(path))
        for transaction in all {
            var writer = JuteWriter()
            transaction.write(to: &writer)
            if history.concerns(writer.bytes) { history.take(transaction) }
        }
        return history.events.map(\.name)
    }
}

@Test func `a znode's history has all its changes and no others`() {
    var writer = Writer()
    writer.write(Writer.create("/a"))
    writer.write(Writer.create("/a/b"))
    writer.write(Writer.create("/ab"))
    writer.write(
        .multi([
            .setData(Path("/a"), data: nil, version: 1),
            .setACL(Path("/a"), acl: ACL.readOnly, version: 1),
            .check(Path("/a"), version: 1),
        ]))
    writer.write(.delete(Path("/a/b"), isContainer: false))
    writer.write(.delete(Path("/a"), isContainer: true))
    #expect(writer.changes(of: "/a") == ["created", "data", "acl", "reaped"])
    #expect(writer.changes(of: "/a/b") == ["created", "deleted"])
    #expect(writer.changes(of: "/b") == [])
}

@Test func `the end of a session tells whether the client closed it`() {
    var writer = Writer()
    writer.write(Writer.create("/a", isEphemeral: true))
    writer.write(.closeSession(ephemerals: [Path("/x"), Path("/a")]), cxid: 0)
    writer.write(Writer.create("/a", isEphemeral: true), session: 6)
    // Another session ends.
    writer.write(.closeSession(ephemerals: nil), session: 5)
    // Old logs do not list the znodes.
    writer.write(.closeSession(ephemerals: nil), session: 6)
    writer.write(.closeSession(ephemerals: nil), session: 6)
    #expect(writer.changes(of: "/a") == ["created", "sessionExpired", "created", "sessionClosed"])
}

@Test func `stored text cannot change the terminal`() {
    let text = HistoryText.line(Array("a\u{1b}[2J\n\u{202e}b\\é".utf8))
    #expect(text == "a\\u{1b}[2J\\n\\u{202e}b\\\\é")
    let quoted = HistoryText.line(Array("\"\u{301}\u{2028}".utf8), isQuoted: true)
    #expect(Array(quoted.utf8) == Array("\\\"\u{301}\\u{2028}".utf8))
    var writer = Writer()
    writer.write(Writer.create("/a\u{7}"))
    #expect(
        writer.all[0].line(from: nil)
            == "0x100000001  1970-01-01T00:00:01.000Z  session 0x5, address not recorded  "
            + "create /a\\u{7}  persistent, 1 byte, world:anyone:cdrwa")
}
