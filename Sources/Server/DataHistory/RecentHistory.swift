// The last changes of one znode for the console: within bounds, and only those that a caller may know.

internal import AviaryJute
package import AviaryRecords
package import Formats
package import Storage

/// The end of the history of a znode, from the newest logs of a running server.
package struct RecentHistory: Sendable {
    /// The most bytes of logs that one question reads.
    package static let logSizeMax: Int64 = 512 << 20
    private static let countMax = 50
    /// The most bytes of data that a change shows.
    private static let dataMax = 256

    private struct Entry {
        let header: TransactionHeader
        let fields: [JSONValue.Field]
    }

    private let path: Path
    private let readable: Stat?
    private let end: Zxid
    private var entries: [Entry] = []
    private var clients: [Zxid: String] = [:]
    /// Whether the logs that were read have no gap.
    private var isUnbroken = true
    /// The version of the last ACL in the logs.
    private var aclVersion: Int32 = 0

    /// Prepares the history up to the transaction `end`.
    ///
    /// `readable` is the stat at `end` of the znode that the caller may read. The history then has only
    /// changes of that znode under that ACL, and no data. It is nil for a superuser, who sees all.
    package init(of path: Path, readable: Stat?, upTo end: Zxid) {
        (self.path, self.readable, self.end) = (path, readable, end)
    }

    /// Reads the newest logs; returns false if there is none within the bound.
    package mutating func read(_ all: DataPlace) throws(StorageError) -> Bool {
        var place = all, room = RecentHistory.logSizeMax
        place.logs = []
        for log in all.logs.reversed() {
            room -= try all.fileSystem.size(of: log.path)
            guard room >= 0 else { break }
            place.logs.insert(log, at: 0)
        }
        guard !place.logs.isEmpty else { return all.logs.isEmpty }
        var history = ZnodeHistory(of: path)
        var last: Zxid?
        try LogListing(place, from: nil, to: .zxid(end)).read { bytes in
            var reader = JuteReader(bytes)
            last = (try? TransactionHeader(from: &reader))?.zxid
            return history.concerns(bytes)
        } note: { _ in
            isUnbroken = false
            if mayLackACL { entries = [] }
        } take: { transaction in
            history.take(transaction)
            for event in history.takeEvents() { take(event) }
        }
        // A follower can apply a transaction before its own log has it.
        if mayLackACL, last != end { entries = [] }
        return true
    }

    /// Whether the changes so far may have happened under an earlier ACL.
    private var mayLackACL: Bool { readable.map { $0.aversion != aclVersion } ?? false }

    private mutating func take(_ event: ZnodeHistory.Event) {
        if let readable, event.header.zxid < readable.czxid { return }
        var text = event.account
        // An ACL can have hashes of passwords. One multi can delete a znode and create it again.
        if readable != nil, case .created(let create) = event.change {
            (entries, text) = ([], "created: \(create.kind), \(HistoryText.size(create.data))")
        } else if readable != nil, case .setACL(_, let version) = event.change {
            (entries, text, aclVersion) = ([], "ACL changed: version \(version)", version)
        }
        // No client can read an overwritten value, and it may have been a secret.
        let shown = readable == nil ? event.data : nil
        let data = shown.map { Base64.encode(Array($0.prefix(RecentHistory.dataMax))) }
        let fields = [
            JSONValue.Field("time", .integer(Int(event.header.time))),
            JSONValue.Field("zxid", .string(event.header.zxid.description)),
            JSONValue.Field("change", .string(event.name)),
            JSONValue.Field(
                "text", .string(String(decoding: text.utf8.prefix(1000), as: UTF8.self))),
            JSONValue.Field("data", JSONValue(data.map { String(decoding: $0, as: UTF8.self) })),
            JSONValue.Field("dataLength", JSONValue(event.data?.count)),
        ]
        if entries.count == RecentHistory.countMax { entries.removeFirst() }
        entries.append(Entry(header: event.header, fields: fields))
    }

    /// Finds the addresses and users of the changes that came through the server of this data directory.
    package mutating func readClients(
        _ directory: String, in fileSystem: any FileSystem
    ) throws(StorageError) {
        let sessions = Set(entries.map(\.header.session))
        var recorded = RecordedClients()
        try ClientRecordFile.read(directory, of: fileSystem) {
            if sessions.contains($0.session) { recorded.take($0) }
        }
        recorded.sort()
        for entry in entries {
            clients[entry.header.zxid] = recorded.connection(of: entry.header)?.account
        }
    }

    /// Returns the changes, the newest first; `name` returns what the caller may know of a session.
    package func json(name: (SessionID) -> String) -> JSONValue {
        let changes = entries.reversed().map { entry -> JSONValue in
            let session = entry.header.session
            return .object(
                entry.fields + [
                    JSONValue.Field("session", session == .none ? .null : .string(name(session))),
                    JSONValue.Field("client", JSONValue(clients[entry.header.zxid])),
                ])
        }
        return .fields(["changes": .list(changes), "hasGaps": .bool(!isUnbroken)])
    }
}
