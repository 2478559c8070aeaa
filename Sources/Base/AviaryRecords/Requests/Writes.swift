public import AviaryJute

// The bodies of requests that change the tree. A null path or ACL is nil, because the server
// answers it differently for each request.

/// The body of create, create2 and createContainer.
public struct CreateRequest: Equatable, Sendable {
    /// The path of the new znode; nil for null.
    public var path: Path?
    /// The data of the new znode; nil for null.
    public var data: [UInt8]?
    /// The ACL of the new znode; nil for null.
    public var acl: [ACL]?
    /// The kind of znode: 0 persistent, 1 ephemeral, 2 and 3 the same but sequential, 4 container,
    /// 5 and 6 with a time to live.
    public var flags: Int32

    /// Makes a request to create `path`.
    public init(path: Path?, data: [UInt8]?, acl: [ACL]?, flags: Int32) {
        self.path = path
        self.data = data
        self.acl = acl
        self.flags = flags
    }

    /// Reads the body.
    public init(from reader: inout JuteReader) throws(JuteError) {
        self.path = try reader.readOptionalPath()
        self.data = try reader.readBuffer()
        self.acl = try ACL.readList(from: &reader)
        self.flags = try reader.readInt32()
    }

    /// Writes the body.
    public func write(to writer: inout JuteWriter) {
        writer.writeBuffer(path?.bytes)
        writer.writeBuffer(data)
        ACL.writeList(acl, to: &writer)
        writer.writeInt32(flags)
    }
}

/// The body of createTTL.
public struct CreateTTLRequest: Equatable, Sendable {
    /// The path of the new znode; nil for null.
    public var path: Path?
    /// The data of the new znode; nil for null.
    public var data: [UInt8]?
    /// The ACL of the new znode; nil for null.
    public var acl: [ACL]?
    /// The kind of znode: 5 persistent or 6 sequential, both with a time to live.
    public var flags: Int32
    /// The time to live, in milliseconds.
    public var timeToLive: Int64

    /// Makes a request to create `path`.
    public init(path: Path?, data: [UInt8]?, acl: [ACL]?, flags: Int32, timeToLive: Int64) {
        self.path = path
        self.data = data
        self.acl = acl
        self.flags = flags
        self.timeToLive = timeToLive
    }

    /// Reads the body.
    public init(from reader: inout JuteReader) throws(JuteError) {
        let create = try CreateRequest(from: &reader)
        self.path = create.path
        self.data = create.data
        self.acl = create.acl
        self.flags = create.flags
        self.timeToLive = try reader.readInt64()
    }

    /// Writes the body.
    public func write(to writer: inout JuteWriter) {
        CreateRequest(path: path, data: data, acl: acl, flags: flags).write(to: &writer)
        writer.writeInt64(timeToLive)
    }
}

/// The body of delete, and of check inside a multi: a path and a version.
public struct VersionedRequest: Equatable, Sendable {
    /// The path of the znode; nil for null.
    public var path: Path?
    /// The expected version of the data; -1 accepts any version.
    public var version: Int32

    /// Makes a request for `path`.
    public init(path: Path?, version: Int32) {
        self.path = path
        self.version = version
    }

    /// Reads the body.
    public init(from reader: inout JuteReader) throws(JuteError) {
        self.path = try reader.readOptionalPath()
        self.version = try reader.readInt32()
    }

    /// Writes the body.
    public func write(to writer: inout JuteWriter) {
        writer.writeBuffer(path?.bytes)
        writer.writeInt32(version)
    }
}

/// The body of delete.
public typealias DeleteRequest = VersionedRequest
/// The body of check.
public typealias CheckVersionRequest = VersionedRequest

/// The body of setData.
public struct SetDataRequest: Equatable, Sendable {
    /// The path of the znode; nil for null.
    public var path: Path?
    /// The new data; nil for null.
    public var data: [UInt8]?
    /// The expected version of the data; -1 accepts any version.
    public var version: Int32

    /// Makes a request to change the data of `path`.
    public init(path: Path?, data: [UInt8]?, version: Int32) {
        self.path = path
        self.data = data
        self.version = version
    }

    /// Reads the body.
    public init(from reader: inout JuteReader) throws(JuteError) {
        self.path = try reader.readOptionalPath()
        self.data = try reader.readBuffer()
        self.version = try reader.readInt32()
    }

    /// Writes the body.
    public func write(to writer: inout JuteWriter) {
        writer.writeBuffer(path?.bytes)
        writer.writeBuffer(data)
        writer.writeInt32(version)
    }
}

/// The body of setACL.
public struct SetACLRequest: Equatable, Sendable {
    /// The path of the znode; nil for null.
    public var path: Path?
    /// The new ACL; nil for null.
    public var acl: [ACL]?
    /// The expected version of the ACL; -1 accepts any version.
    public var version: Int32

    /// Makes a request to change the ACL of `path`.
    public init(path: Path?, acl: [ACL]?, version: Int32) {
        self.path = path
        self.acl = acl
        self.version = version
    }

    /// Reads the body.
    public init(from reader: inout JuteReader) throws(JuteError) {
        self.path = try reader.readOptionalPath()
        self.acl = try ACL.readList(from: &reader)
        self.version = try reader.readInt32()
    }

    /// Writes the body.
    public func write(to writer: inout JuteWriter) {
        writer.writeBuffer(path?.bytes)
        ACL.writeList(acl, to: &writer)
        writer.writeInt32(version)
    }
}

/// The body of reconfig.
public struct ReconfigRequest: Equatable, Sendable {
    /// The members to add or change, as lines of a dynamic file separated by commas; nil for null.
    public var joining: ByteString?
    /// The ids of the members to remove, separated by commas; nil for null.
    public var leaving: ByteString?
    /// The complete new list of members, instead of the other two; nil for null.
    public var members: ByteString?
    /// The expected version of the configuration; -1 accepts any version.
    public var version: Int64

    /// Makes a request to change the configuration.
    public init(
        joining: ByteString?, leaving: ByteString?, members: ByteString?, version: Int64
    ) {
        self.joining = joining
        self.leaving = leaving
        self.members = members
        self.version = version
    }

    /// Reads the body.
    public init(from reader: inout JuteReader) throws(JuteError) {
        self.joining = try reader.readString()
        self.leaving = try reader.readString()
        self.members = try reader.readString()
        self.version = try reader.readInt64()
    }

    /// Writes the body.
    public func write(to writer: inout JuteWriter) {
        writer.writeString(joining)
        writer.writeString(leaving)
        writer.writeString(members)
        writer.writeInt64(version)
    }
}

/// The header of each operation of a multi, and of each of its results: 9 bytes.
public struct MultiHeader: Equatable, Sendable {
    /// The type of the operation or result.
    public var type: OpCode
    /// Whether this header ends the list.
    public var isDone: Bool
    /// The error of the result; -1 in requests.
    public var error: ErrorCode

    /// Makes a header.
    public init(type: OpCode, isDone: Bool = false, error: ErrorCode) {
        self.type = type
        self.isDone = isDone
        self.error = error
    }

    /// The header that ends a list.
    public static let end = MultiHeader(
        type: .error, isDone: true, error: ErrorCode(rawValue: -1))

    /// Reads the header.
    public init(from reader: inout JuteReader) throws(JuteError) {
        self.type = OpCode(rawValue: try reader.readInt32())
        self.isDone = try reader.readBool()
        self.error = ErrorCode(rawValue: try reader.readInt32())
    }

    /// Writes the header.
    public func write(to writer: inout JuteWriter) {
        writer.writeInt32(type.rawValue)
        writer.writeBool(isDone)
        writer.writeInt32(error.rawValue)
    }
}

extension JuteReader {
    /// Reads a `ustring` as a path; nil for null.
    public mutating func readOptionalPath() throws(JuteError) -> Path? {
        guard let bytes = try readBuffer() else { return nil }
        return Path(bytes)
    }
}
