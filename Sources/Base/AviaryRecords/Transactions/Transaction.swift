public import AviaryJute

/// The header of a transaction, on the wire and in the log: 32 bytes.
public struct TransactionHeader: Equatable, Sendable {
    /// The session that made the request; 0 for transactions of the server itself.
    public var session: SessionID
    /// The xid of the request; 0 for transactions of the server itself.
    public var cxid: Xid
    /// The transaction's place in the history.
    public var zxid: Zxid
    /// The time of the decision, in milliseconds since 1970 by the leader's clock.
    public var time: Int64
    /// The type of the body.
    public var type: OpCode

    /// Makes a header from its fields.
    public init(session: SessionID, cxid: Xid, zxid: Zxid, time: Int64, type: OpCode) {
        self.session = session
        self.cxid = cxid
        self.zxid = zxid
        self.time = time
        self.type = type
    }

    /// Reads a header.
    public init(from reader: inout JuteReader) throws(JuteError) {
        self.session = SessionID(try reader.readInt64())
        self.cxid = Xid(try reader.readInt32())
        self.zxid = Zxid(try reader.readInt64())
        self.time = try reader.readInt64()
        self.type = OpCode(rawValue: try reader.readInt32())
    }

    /// Writes the header.
    public func write(to writer: inout JuteWriter) {
        writer.writeInt64(session.rawValue)
        writer.writeInt32(cxid.rawValue)
        writer.writeInt64(zxid.rawValue)
        writer.writeInt64(time)
        writer.writeInt32(type.rawValue)
    }
}

/// The effect of a write.
///
/// The leader has decided it, and it is the same on every server.
public enum TransactionBody: Equatable, Sendable {
    case create(CreateTransaction)
    case delete(Path, isContainer: Bool)
    /// `version` is the version after the write.
    case setData(Path, data: [UInt8]?, version: Int32)
    /// `version` is the aversion after the write.
    case setACL(Path, acl: [ACL], version: Int32)
    /// Only inside a multi; changes nothing.
    case check(Path, version: Int32)
    /// Replaces the text of `/zookeeper/config`.
    case reconfig(Path, data: [UInt8]?, version: Int32)
    case multi([TransactionBody])
    case createSession(timeout: Int32)
    /// Deletes these ephemeral znodes. Nil in old logs, where it means all that the session owns.
    case closeSession(ephemerals: [Path]?)
    /// Records a failed write, which changes nothing but takes a zxid.
    case error(ErrorCode)
}

/// The creation of a znode of any kind.
public struct CreateTransaction: Equatable, Sendable {
    /// The final path, including a sequence number.
    public var path: Path
    /// The data of the znode; nil for null.
    public var data: [UInt8]?
    /// The access control list of the znode.
    public var acl: [ACL]
    /// The type on the wire: `create`, `create2`, `createContainer` or `createTTL`.
    public var type: OpCode
    /// Whether the znode belongs to the session that made the request.
    public var isEphemeral: Bool
    /// The stored cversion of the parent after this create.
    ///
    /// -1 in the oldest logs, which means one more than before.
    public var parentCVersion: Int32
    /// The time to live in milliseconds, for `createTTL`; 0 for other types.
    public var timeToLive: Int64

    /// Makes the creation of a znode.
    public init(
        path: Path, data: [UInt8]?, acl: [ACL], type: OpCode, isEphemeral: Bool,
        parentCVersion: Int32, timeToLive: Int64 = 0
    ) {
        self.path = path
        self.data = data
        self.acl = acl
        self.type = type
        self.isEphemeral = isEphemeral
        self.parentCVersion = parentCVersion
        self.timeToLive = timeToLive
    }
}

/// The digest of the tree after a transaction, which follows the transaction's body: 12 bytes.
public struct TransactionDigest: Equatable, Sendable {
    /// The present version of the digest's algorithm.
    public static let version: Int32 = 2

    /// The version of the algorithm that made this digest.
    public var version: Int32
    /// The digest of the whole tree.
    public var treeDigest: UInt64

    /// Makes a digest; by default of the present version.
    public init(version: Int32 = TransactionDigest.version, treeDigest: UInt64) {
        self.version = version
        self.treeDigest = treeDigest
    }
}

/// A complete transaction: header, effect and, if the leader has computed it, the digest after it.
public struct Transaction: Equatable, Sendable {
    /// The largest transaction in bytes, whatever `jute.maxbuffer` is.
    ///
    /// A log holds no larger one, and a learner accepts this size from every leader.
    public static let sizeMax = 256 << 20
    /// The size of the header and the digest, in bytes.
    public static let overhead = 32 + 12

    /// The header: session, xid, zxid, time and type.
    public var header: TransactionHeader
    /// The effect of the transaction.
    public var body: TransactionBody
    /// The digest of the tree after the transaction; nil if the leader has not computed it.
    public var digest: TransactionDigest?

    /// Makes a transaction from its parts.
    public init(
        header: TransactionHeader, body: TransactionBody, digest: TransactionDigest? = nil
    ) {
        self.header = header
        self.body = body
        self.digest = digest
    }
}
