public import AviaryJute
public import AviaryRecords

// Requests that change the tree. The server performs each of them completely or not at all.

/// How long a znode exists, and whether the server adds a number to its name.
@nonexhaustive
public enum CreateMode: Equatable, Sendable {
    /// The znode exists until a client deletes it.
    case persistent
    /// The znode exists until a client deletes it or the session ends. It cannot have children.
    case ephemeral
    /// A persistent znode; the server appends a ten-digit number to the name.
    case persistentSequential
    /// An ephemeral znode; the server appends a ten-digit number to the name.
    case ephemeralSequential
    /// A znode that the server deletes some time after its last child was deleted.
    case container
    /// A znode with a time to live.
    ///
    /// The server deletes the znode when it has no children and its data has not changed for this
    /// time. A server without `extendedTypesEnabled=true` throws `unimplemented`.
    case timeToLive(Duration)
    /// A znode with a time to live; the server appends a ten-digit number to the name.
    case timeToLiveSequential(Duration)

    /// The number for this mode in a create request.
    var flags: Int32 {
        switch self {
        case .persistent: 0
        case .ephemeral: 1
        case .persistentSequential: 2
        case .ephemeralSequential: 3
        case .container: 4
        case .timeToLive: 5
        case .timeToLiveSequential: 6
        }
    }

    var opCode: OpCode {
        switch self {
        case .container: .createContainer
        case .timeToLive, .timeToLiveSequential: .createTTL
        case .persistent, .ephemeral, .persistentSequential, .ephemeralSequential: .create2
        }
    }

    /// Whether the server appends a number to the path.
    var isSequential: Bool {
        switch self {
        case .persistentSequential, .ephemeralSequential, .timeToLiveSequential: true
        case .persistent, .ephemeral, .container, .timeToLive: false
        }
    }

    var milliseconds: Int64? {
        switch self {
        case .timeToLive(let time), .timeToLiveSequential(let time): time.wholeMilliseconds
        case .persistent, .ephemeral, .persistentSequential, .ephemeralSequential, .container: nil
        }
    }

    func write(_ request: CreateRequest, to writer: inout JuteWriter) {
        request.write(to: &writer)
        if let milliseconds { writer.writeInt64(milliseconds) }
    }
}

extension ZooKeeperClient {
    /// Creates a znode and returns its path and stat.
    ///
    /// The returned path contains the number of a sequential znode. Throws `nodeExists` if the
    /// znode exists, `noNode` if its parent does not, and `noChildrenForEphemerals` if its parent
    /// is ephemeral.
    @discardableResult
    public func create(
        _ path: Path, data: [UInt8]? = nil, acl: [ACL] = ACL.open, mode: CreateMode = .persistent
    ) async throws(ZooKeeperError) -> CreatedZnode {
        let request = CreateRequest(
            path: absolute(path, isPrefix: mode.isSequential), data: data, acl: acl,
            flags: mode.flags)
        let body = try await call(mode.opCode, path: path, isPrefix: mode.isSequential) {
            mode.write(request, to: &$0)
        }
        var created = try decode(body, path: path) { reader throws(JuteError) in
            try CreatedZnode(from: &reader)
        }
        created.path = relative(created.path)
        return created
    }

    /// Creates a znode with a text as its data, and returns its path and stat.
    ///
    /// The other `create` describes the errors.
    @discardableResult
    public func create(
        _ path: Path, data: String, acl: [ACL] = ACL.open, mode: CreateMode = .persistent
    ) async throws(ZooKeeperError) -> CreatedZnode {
        try await create(path, data: Array(data.utf8), acl: acl, mode: mode)
    }

    /// Deletes a znode that has no children.
    ///
    /// The call throws `badVersion` if the data has another version than `version`; -1 matches any
    /// version. It throws `noNode` if the znode does not exist, and `notEmpty` if it has children.
    public func delete(_ path: Path, version: Int32 = -1) async throws(ZooKeeperError) {
        let request = DeleteRequest(path: absolute(path), version: version)
        _ = try await call(.delete, path: path) { request.write(to: &$0) }
    }

    /// Replaces the data of a znode and returns the new stat.
    ///
    /// Throws `badVersion` if the data has another version than `version`; -1 matches any version.
    /// Throws `noNode` if the znode does not exist.
    @discardableResult
    public func setData(
        _ path: Path, data: [UInt8]?, version: Int32 = -1
    ) async throws(ZooKeeperError) -> Stat {
        let request = SetDataRequest(path: absolute(path), data: data, version: version)
        let body = try await call(.setData, path: path) { request.write(to: &$0) }
        return try decode(body, path: path) { reader throws(JuteError) in
            try Stat(from: &reader)
        }
    }

    /// Replaces the data of a znode by a text, and returns the new stat.
    ///
    /// The other `setData` describes the errors.
    @discardableResult
    public func setData(
        _ path: Path, data: String, version: Int32 = -1
    ) async throws(ZooKeeperError) -> Stat {
        try await setData(path, data: Array(data.utf8), version: version)
    }

    /// Replaces the access control list of a znode and returns the new stat.
    ///
    /// Throws `badVersion` if the list has another version than `version`. This is the stat's
    /// `aversion`, not the version of the data; -1 matches any version.
    @discardableResult
    public func setACL(
        _ path: Path, acl: [ACL], version: Int32 = -1
    ) async throws(ZooKeeperError) -> Stat {
        let request = SetACLRequest(path: absolute(path), acl: acl, version: version)
        let body = try await call(.setACL, path: path) { request.write(to: &$0) }
        return try decode(body, path: path) { reader throws(JuteError) in
            try Stat(from: &reader)
        }
    }

    /// Changes the members of the ensemble and returns the new committed config.
    ///
    /// Either give `joining` and `leaving`, or the complete list `members`. Members have the form
    /// `server.ID=host:port:port:role;clientport`, and `leaving` is a list of ids; commas separate
    /// the entries. Throws `badVersion` if `version` is not the version of the committed config; -1
    /// matches any version.
    @discardableResult
    public func reconfigure(
        joining: ByteString? = nil, leaving: ByteString? = nil, members: ByteString? = nil,
        version: Int64 = -1
    ) async throws(ZooKeeperError) -> ZnodeData {
        let request = ReconfigRequest(
            joining: joining, leaving: leaving, members: members, version: version)
        let body = try await call(.reconfig, path: nil) { request.write(to: &$0) }
        return try decode(body, path: nil) { reader throws(JuteError) in
            try ZnodeData(from: &reader)
        }
    }
}
