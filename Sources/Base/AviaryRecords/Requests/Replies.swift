public import AviaryJute

// The bodies of replies, for clients and for the mock servers of tests. A real server writes its
// replies directly from the tree, without these types.

/// The reply to getData and reconfig.
public struct GetDataResponse: Equatable, Sendable {
    /// The data of the znode; nil for null, which differs from empty data.
    public var data: [UInt8]?
    /// The stat of the znode.
    public var stat: Stat

    /// Makes a reply.
    public init(data: [UInt8]?, stat: Stat) {
        self.data = data
        self.stat = stat
    }

    /// Reads the body.
    public init(from reader: inout JuteReader) throws(JuteError) {
        self.data = try reader.readBuffer()
        self.stat = try Stat(from: &reader)
    }

    /// Writes the body.
    public func write(to writer: inout JuteWriter) {
        writer.writeBuffer(data)
        stat.write(to: &writer)
    }
}

/// The reply to getACL.
public struct GetACLResponse: Equatable, Sendable {
    /// The ACL of the znode.
    public var acl: [ACL]
    /// The stat of the znode.
    public var stat: Stat

    /// Makes a reply.
    public init(acl: [ACL], stat: Stat) {
        self.acl = acl
        self.stat = stat
    }

    /// Reads the body; a null list becomes an empty one.
    public init(from reader: inout JuteReader) throws(JuteError) {
        self.acl = try ACL.readList(from: &reader) ?? []
        self.stat = try Stat(from: &reader)
    }

    /// Writes the body.
    public func write(to writer: inout JuteWriter) {
        ACL.writeList(acl, to: &writer)
        stat.write(to: &writer)
    }
}

/// The reply to getChildren2.
public struct GetChildren2Response: Equatable, Sendable {
    /// The names of the children, in no particular order.
    public var children: [ByteString]
    /// The stat of the znode.
    public var stat: Stat

    /// Makes a reply.
    public init(children: [ByteString], stat: Stat) {
        self.children = children
        self.stat = stat
    }

    /// Reads the body; a null list becomes an empty one.
    public init(from reader: inout JuteReader) throws(JuteError) {
        self.children = try reader.readStrings() ?? []
        self.stat = try Stat(from: &reader)
    }

    /// Writes the body.
    public func write(to writer: inout JuteWriter) {
        writer.writePaths(children.map { Path($0) })
        stat.write(to: &writer)
    }
}

/// The reply to create2, createContainer and createTTL.
public struct Create2Response: Equatable, Sendable {
    /// The path of the new znode, including its number if it is sequential.
    public var path: Path
    /// The stat of the znode.
    public var stat: Stat

    /// Makes a reply.
    public init(path: Path, stat: Stat) {
        self.path = path
        self.stat = stat
    }

    /// Reads the body.
    public init(from reader: inout JuteReader) throws(JuteError) {
        self.path = try reader.readPath()
        self.stat = try Stat(from: &reader)
    }

    /// Writes the body.
    public func write(to writer: inout JuteWriter) {
        writer.writeBuffer(path.bytes)
        stat.write(to: &writer)
    }
}

/// The reply to whoAmI: one entry for each identity of the connection.
public struct WhoAmIResponse: Equatable, Sendable {
    /// The identities, as the server stores them.
    public var credentials: [Identity]

    /// Makes a reply.
    public init(credentials: [Identity]) { self.credentials = credentials }

    /// Reads the body; leaves out entries with a null.
    public init(from reader: inout JuteReader) throws(JuteError) {
        var credentials: [Identity] = []
        let count = try reader.readCount(elementSizeMin: 8) ?? 0
        for _ in 0..<count {
            if let identity = try Identity.read(from: &reader) { credentials.append(identity) }
        }
        self.credentials = credentials
    }

    /// Writes the body.
    public func write(to writer: inout JuteWriter) {
        writer.writeInt32(Int32(credentials.count))
        for credential in credentials { credential.write(to: &writer) }
    }
}

extension JuteReader {
    /// Reads a `vector<ustring>`; nil for null.
    ///
    /// A null string in the list is an error.
    public mutating func readStrings() throws(JuteError) -> [ByteString]? {
        guard let paths = try readPaths() else { return nil }
        return paths.map(\.string)
    }
}
