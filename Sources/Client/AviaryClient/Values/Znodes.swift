package import AviaryJute
public import AviaryRecords

// The answers to requests about znodes.

/// The data of a znode, and its stat.
public struct ZnodeData: Equatable, Sendable {
    /// The data; nil if the znode has none, which differs from empty data.
    public var data: [UInt8]?
    /// The stat of the znode.
    public var stat: Stat

    /// Creates the data of a znode.
    public init(data: [UInt8]?, stat: Stat) {
        self.data = data
        self.stat = stat
    }

    /// The data as text; empty if the znode has none.
    ///
    /// Bytes that are not valid UTF-8 are replaced by U+FFFD.
    public var text: String { String(decoding: data ?? [], as: UTF8.self) }

    init(from reader: inout JuteReader) throws(JuteError) {
        let response = try GetDataResponse(from: &reader)
        self.init(data: response.data, stat: response.stat)
    }
}

/// The names of a znode's children, and the stat of the znode.
public struct ZnodeChildren: Equatable, Sendable {
    /// The names as the server has them, in no particular order.
    package var children: [ByteString]
    /// The stat of the znode.
    public var stat: Stat

    /// Creates a list of children.
    package init(children: [ByteString], stat: Stat) {
        self.children = children
        self.stat = stat
    }

    /// Creates a list of children.
    public init(names: [String], stat: Stat) {
        self.init(children: names.map { ByteString($0) }, stat: stat)
    }

    /// The names of the children, without the path of the znode, in no particular order.
    public var names: [String] { children.map(\.description) }

    init(from reader: inout JuteReader) throws(JuteError) {
        let response = try GetChildren2Response(from: &reader)
        self.init(children: response.children, stat: response.stat)
    }
}

/// The access control list of a znode, and its stat.
public struct ZnodeACL: Equatable, Sendable {
    /// The access control list.
    public var acl: [ACL]
    /// The stat of the znode.
    public var stat: Stat

    /// Creates the access control list of a znode.
    public init(acl: [ACL], stat: Stat) {
        self.acl = acl
        self.stat = stat
    }

    init(from reader: inout JuteReader) throws(JuteError) {
        let response = try GetACLResponse(from: &reader)
        self.init(acl: response.acl, stat: response.stat)
    }
}

/// A znode that was just created.
public struct CreatedZnode: Equatable, Sendable {
    /// The path; the server has added the number of a sequential znode.
    public var path: Path
    /// The stat of the znode.
    public var stat: Stat

    /// Creates a description of a new znode.
    public init(path: Path, stat: Stat) {
        self.path = path
        self.stat = stat
    }

    init(from reader: inout JuteReader) throws(JuteError) {
        let response = try Create2Response(from: &reader)
        self.init(path: response.path, stat: response.stat)
    }
}
