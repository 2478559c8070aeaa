public import AviaryJute

/// The stat of a znode as the server stores it.
public struct StatPersisted: Equatable, Sendable {
    /// The size on disk and on the wire, in bytes.
    public static let size = 60

    /// The zxid of the transaction that created the znode.
    public var czxid: Zxid
    /// The zxid of the last transaction that changed the data.
    public var mzxid: Zxid
    /// The time of creation, in milliseconds since 1970 by the leader's clock.
    public var ctime: Int64
    /// The time of the last change of the data, in milliseconds since 1970 by the leader's clock.
    public var mtime: Int64
    /// The session of an ephemeral znode, or the mark of a container or TTL znode; 0 for others.
    public var ephemeralOwner: Int64
    /// The zxid of the last transaction that created or deleted a child.
    public var pzxid: Zxid
    /// The number of changes of the data.
    public var version: Int32
    /// The number of children ever created.
    ///
    /// Clients see `2 * cversion - children`.
    public var cversion: Int32
    /// The number of changes of the ACL.
    public var aversion: Int32

    /// Makes a stat; by default that of a znode without a history.
    public init(
        czxid: Zxid = .zero, mzxid: Zxid = .zero, ctime: Int64 = 0, mtime: Int64 = 0,
        version: Int32 = 0, cversion: Int32 = 0, aversion: Int32 = 0, ephemeralOwner: Int64 = 0,
        pzxid: Zxid = .zero
    ) {
        self.czxid = czxid
        self.mzxid = mzxid
        self.ctime = ctime
        self.mtime = mtime
        self.version = version
        self.cversion = cversion
        self.aversion = aversion
        self.ephemeralOwner = ephemeralOwner
        self.pzxid = pzxid
    }

    /// Reads the record.
    public init(from reader: inout JuteReader) throws(JuteError) {
        self.czxid = Zxid(try reader.readInt64())
        self.mzxid = Zxid(try reader.readInt64())
        self.ctime = try reader.readInt64()
        self.mtime = try reader.readInt64()
        self.version = try reader.readInt32()
        self.cversion = try reader.readInt32()
        self.aversion = try reader.readInt32()
        self.ephemeralOwner = try reader.readInt64()
        self.pzxid = Zxid(try reader.readInt64())
    }

    /// Writes the record.
    public func write(to writer: inout JuteWriter) {
        writer.writeInt64(czxid.rawValue)
        writer.writeInt64(mzxid.rawValue)
        writer.writeInt64(ctime)
        writer.writeInt64(mtime)
        writer.writeInt32(version)
        writer.writeInt32(cversion)
        writer.writeInt32(aversion)
        writer.writeInt64(ephemeralOwner)
        writer.writeInt64(pzxid.rawValue)
    }
}

/// The stat of a znode as clients see it.
public struct Stat: Equatable, Sendable {
    /// The size on the wire, in bytes.
    package static let size = 68

    /// The zxid of the transaction that created the znode.
    public var czxid: Zxid
    /// The zxid of the last transaction that changed the data.
    public var mzxid: Zxid
    /// The time of creation, in milliseconds since 1970.
    public var ctime: Int64
    /// The time of the last change of the data, in milliseconds since 1970.
    public var mtime: Int64
    /// The number of changes of the data.
    public var version: Int32
    /// The number of children created and deleted.
    public var cversion: Int32
    /// The number of changes of the ACL.
    public var aversion: Int32
    /// The session of an ephemeral znode; 0 for all others, because marks of container and TTL
    /// znodes are hidden.
    public var ephemeralOwner: Int64
    /// The size of the data in bytes; 0 for null.
    public var dataLength: Int32
    /// The number of direct children.
    public var numChildren: Int32
    /// The zxid of the last transaction that created or deleted a child.
    public var pzxid: Zxid

    /// Makes a stat; by default that of a new znode without data.
    ///
    /// Programs need this only for tests.
    public init(
        czxid: Zxid = .zero, mzxid: Zxid = .zero, ctime: Int64 = 0, mtime: Int64 = 0,
        version: Int32 = 0, cversion: Int32 = 0, aversion: Int32 = 0, ephemeralOwner: Int64 = 0,
        dataLength: Int32 = 0, numChildren: Int32 = 0, pzxid: Zxid = .zero
    ) {
        self.czxid = czxid
        self.mzxid = mzxid
        self.ctime = ctime
        self.mtime = mtime
        self.version = version
        self.cversion = cversion
        self.aversion = aversion
        self.ephemeralOwner = ephemeralOwner
        self.dataLength = dataLength
        self.numChildren = numChildren
        self.pzxid = pzxid
    }

    /// Makes the clients' view of `persisted`.
    @inlinable
    package init(_ persisted: StatPersisted, dataLength: Int32, numChildren: Int32) {
        self.czxid = persisted.czxid
        self.mzxid = persisted.mzxid
        self.ctime = persisted.ctime
        self.mtime = persisted.mtime
        self.version = persisted.version
        self.cversion = persisted.cversion &* 2 &- numChildren
        self.aversion = persisted.aversion
        self.ephemeralOwner = OwnerKind(persisted.ephemeralOwner).visibleOwner
        self.dataLength = dataLength
        self.numChildren = numChildren
        self.pzxid = persisted.pzxid
    }

    /// Reads the record.
    package init(from reader: inout JuteReader) throws(JuteError) {
        self.czxid = Zxid(try reader.readInt64())
        self.mzxid = Zxid(try reader.readInt64())
        self.ctime = try reader.readInt64()
        self.mtime = try reader.readInt64()
        self.version = try reader.readInt32()
        self.cversion = try reader.readInt32()
        self.aversion = try reader.readInt32()
        self.ephemeralOwner = try reader.readInt64()
        self.dataLength = try reader.readInt32()
        self.numChildren = try reader.readInt32()
        self.pzxid = Zxid(try reader.readInt64())
    }

    /// Writes the record.
    @inlinable
    package func write(to writer: inout JuteWriter) {
        writer.writeInt64(czxid.rawValue)
        writer.writeInt64(mzxid.rawValue)
        writer.writeInt64(ctime)
        writer.writeInt64(mtime)
        writer.writeInt32(version)
        writer.writeInt32(cversion)
        writer.writeInt32(aversion)
        writer.writeInt64(ephemeralOwner)
        writer.writeInt32(dataLength)
        writer.writeInt32(numChildren)
        writer.writeInt64(pzxid.rawValue)
    }
}
