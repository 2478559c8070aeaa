// Hands out the znodes of a snapshot one by one, so that memory does not grow with the tree.

internal import AviaryJute
package import AviaryRecords
package import Formats

/// A znode in a snapshot.
package struct SnapshotZnode: Equatable, Sendable {
    package var path: Path
    package var data: [UInt8]?
    /// Nil if the snapshot's table does not have it: Apache ZooKeeper writes that table first.
    package var acl: [ACL]?
    package var stat: StatPersisted
}

/// A sink that calls a closure for each znode.
package struct SnapshotListing: SnapshotSink {
    /// The open sessions, with their timeouts in milliseconds.
    package private(set) var sessions: [SessionID: Int32] = [:]
    /// The number of znodes so far.
    package private(set) var znodeCount = 0
    /// The number of ephemeral znodes of each session that has some.
    package private(set) var ephemeralCounts: [SessionID: Int] = [:]
    /// The latest zxid that a znode shows.
    private(set) var latestZxid = Zxid.zero
    /// The number -1 means the open ACL, and is in no table.
    private var table: [Int64: [ACL]] = [-1: ACL.open]
    private let wanted: (RawSpan) -> Bool
    private let show: (SnapshotZnode) -> Void

    /// Creates a sink that calls `show` for the znodes whose paths are `wanted`.
    package init(
        wanted: @escaping (RawSpan) -> Bool, show: @escaping (SnapshotZnode) -> Void
    ) {
        self.wanted = wanted
        self.show = show
    }

    /// Creates a sink that only counts.
    init() { self.init(wanted: { _ in false }, show: { _ in }) }

    /// The sessions with ephemeral znodes.
    var owners: Set<SessionID> { Set(ephemeralCounts.keys) }

    /// Keeps the session.
    package mutating func receivedSession(_ session: SessionID, timeout: Int32) {
        sessions[session] = timeout
    }

    /// Keeps the ACL for the znodes that refer to it.
    package mutating func receivedACL(_ list: [ACL], index: Int64) { table[index] = list }

    /// Shows the znode if it is wanted.
    package mutating func receivedZnode(
        path: RawSpan, data: RawSpan?, aclIndex: Int64, stat: StatPersisted
    ) {
        znodeCount += 1
        latestZxid = max(latestZxid, stat.mzxid, stat.pzxid)
        if case .ephemeral(let owner) = OwnerKind(stat.ephemeralOwner) {
            ephemeralCounts[owner, default: 0] += 1
        }
        guard wanted(path) else { return }
        var content: [UInt8]?
        if let data { content = SnapshotListing.copy(data) }
        show(
            SnapshotZnode(
                // Snapshots name the root by an empty path.
                path: path.isEmpty ? .root : Path(SnapshotListing.copy(path)), data: content,
                acl: table[aclIndex], stat: stat))
    }

    /// Does nothing.
    package mutating func receivedEnd() {}

    private static func copy(_ bytes: RawSpan) -> [UInt8] {
        var writer = JuteWriter(capacity: bytes.byteCount)
        writer.writeBytes(bytes)
        return writer.copyBytes()
    }
}

extension SnapshotZnode {
    /// The znode as one line.
    package func line(showsData: Bool = false) -> String {
        let owner = stat.ephemeralOwner == 0 ? "" : ", owner 0x\(hexadecimal(stat.ephemeralOwner))"
        return "\(HistoryText.line(path.bytes))  \(HistoryText.size(data)), version \(stat.version)"
            + owner + ", created \(HistoryText.time(stat.ctime)) in \(stat.czxid), "
            + "changed \(HistoryText.time(stat.mtime)) in \(stat.mzxid), "
            + (acl.map(HistoryText.acl) ?? "unknown ACL")
            + HistoryText.value(showsData ? data : nil)
    }

    private func hexadecimal(_ number: Int64) -> String {
        String(UInt64(bitPattern: number), radix: 16)
    }
}

extension SnapshotZnode {
    /// The znode as JSON on one line.
    package func json(showsData: Bool) -> JSONValue {
        let fields = [
            JSONValue.Field("path", .string(path.string.description)),
            JSONValue.Field("bytes", JSONValue(data?.count)),
            JSONValue.Field("version", .integer(Int(stat.version))),
            JSONValue.Field("owner", .string("0x" + hexadecimal(stat.ephemeralOwner))),
            JSONValue.Field("created", .string(HistoryText.time(stat.ctime))),
            JSONValue.Field("czxid", .string(stat.czxid.description)),
            JSONValue.Field("changed", .string(HistoryText.time(stat.mtime))),
            JSONValue.Field("mzxid", .string(stat.mzxid.description)),
            JSONValue.Field("acl", .string(acl.map(HistoryText.acl) ?? "unknown")),
            JSONValue.Field("cversion", .integer(Int(stat.cversion))),
            JSONValue.Field("aversion", .integer(Int(stat.aversion))),
            JSONValue.Field("pzxid", .string(stat.pzxid.description)),
        ]
        return .object(fields + (showsData ? [HistoryText.field(data)] : []))
    }
}

extension Path {
    /// Whether the bytes are this path.
    package func isEqual(to other: RawSpan) -> Bool {
        other.byteCount == bytes.count && starts(other)
    }

    /// Whether the bytes are this path, or one below it.
    package func isAtOrAbove(_ other: RawSpan) -> Bool {
        guard self != .root else { return true }
        guard other.byteCount >= bytes.count, starts(other) else { return false }
        return unsafe other.byteCount == bytes.count
            || other.unsafeLoad(fromByteOffset: bytes.count, as: UInt8.self) == UInt8(ascii: "/")
    }

    /// Whether the other bytes, which are as many or more, begin with this path.
    private func starts(_ other: RawSpan) -> Bool {
        let own = bytes.span
        // The last byte differs between siblings more often than the first one.
        let last = own.count - 1
        guard last >= 0 else { return true }
        guard unsafe other.unsafeLoad(fromByteOffset: last, as: UInt8.self) == own[last] else {
            return false
        }
        for index in own.indices
        where unsafe other.unsafeLoad(fromByteOffset: index, as: UInt8.self) != own[index] {
            return false
        }
        return true
    }
}
