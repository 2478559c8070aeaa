/// Receives a database piece by piece, from a file or from a leader.
///
/// The order is fixed: all sessions, then the ACL table, then the znodes, then the end. The root
/// znode comes first, with the empty path, and a parent always before its children. A span is valid
/// only during the call.
public protocol SnapshotSink {
    /// Receives a global session and its timeout in milliseconds.
    mutating func receivedSession(_ session: SessionID, timeout: Int32) throws(SnapshotError)

    /// Receives an entry of the ACL table; znodes refer to it by `index`.
    mutating func receivedACL(_ list: [ACL], index: Int64) throws(SnapshotError)

    /// Receives a znode: `data` is nil for null, and `aclIndex` is -1 for a znode that is open to
    /// everyone.
    ///
    /// A sink rejects a znode whose parent or ACL index is missing.
    mutating func receivedZnode(
        path: RawSpan, data: RawSpan?, aclIndex: Int64, stat: StatPersisted
    ) throws(SnapshotError)

    /// Receives the end of the database, after all znodes.
    mutating func receivedEnd() throws(SnapshotError)
}

/// The reasons for rejecting the body of a snapshot.
///
/// Offsets count from the start of the body.
public enum SnapshotError: Error, Equatable, Sendable {
    /// A length or count is negative or beyond the limit.
    case unreasonableLength(Int, offset: Int64)
    /// The format does not allow the value at the offset.
    case malformed(offset: Int64)
    /// A znode came before its parent.
    case missingParent(Path)
    /// A znode came twice.
    case duplicate(Path)
    /// A znode refers to an ACL that the table does not have.
    case missingACL(Path, index: Int64)
}

extension SnapshotError: CustomStringConvertible {
    /// The reason as a phrase for the log.
    public var description: String {
        switch self {
        case .unreasonableLength(let length, let offset):
            "a length of \(length) at offset \(offset) of its body"
        case .malformed(let offset): "a malformed value at offset \(offset) of its body"
        case .missingParent(let path): "znode \(path) before its parent"
        case .duplicate(let path): "znode \(path) twice"
        case .missingACL(let path, let index): "znode \(path) with the unknown ACL \(index)"
        }
    }
}

/// Ignores the content of a snapshot, for a reader that only checks its form.
package struct IgnoringSink: SnapshotSink {
    package init() {}

    package func receivedSession(_ session: SessionID, timeout: Int32) {}
    package func receivedACL(_ list: [ACL], index: Int64) {}
    package func receivedZnode(path: RawSpan, data: RawSpan?, aclIndex: Int64, stat: StatPersisted)
    {}
    package func receivedEnd() {}
}
