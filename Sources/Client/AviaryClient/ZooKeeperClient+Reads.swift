import AviaryJute
public import AviaryRecords

// Requests that only read. A watch that a read sets fires once. An event of a watch with a watcher
// goes only to that watcher; other events go to the listeners of the session.

/// Whether a read sets a watch, and where the events of the watch go.
@nonexhaustive
public enum WatchOption: Sendable {
    /// The read sets no watch.
    case none
    /// The read sets a watch whose event goes to the listeners of the session.
    case session
    /// The read sets a watch whose event goes only to this watcher.
    case watcher(Watcher)

    /// Returns the watch to register for `path`, a path on the server; nil without a watch.
    func request(_ kind: WatchIntent.Kind, _ path: Path) -> NewWatch? {
        switch self {
        case .none: nil
        case .session: NewWatch(kind: kind, path: path)
        case .watcher(let watcher): NewWatch(kind: kind, path: path, watcher: watcher)
        }
    }

    var isSet: Bool {
        if case .none = self { return false }
        return true
    }
}

extension ZooKeeperClient {
    /// Returns the stat of a znode, or nil if the znode does not exist.
    ///
    /// A watch also fires when a missing znode is created.
    public func exists(
        _ path: Path, watch: WatchOption = .none
    ) async throws(ZooKeeperError) -> Stat? {
        do throws(ZooKeeperError) {
            let body = try await watchable(.exists, path, watch, .existence)
            return try decode(body, path: path) { reader throws(JuteError) in
                try Stat(from: &reader)
            }
        } catch {
            if error.code == .noNode { return nil }
            throw error
        }
    }

    /// Returns the data and the stat of a znode.
    ///
    /// Data can be nil, which is different from empty data. Throws `noNode` if the znode does not
    /// exist; then no watch is set.
    public func getData(
        _ path: Path, watch: WatchOption = .none
    ) async throws(ZooKeeperError) -> ZnodeData {
        let body = try await watchable(.getData, path, watch, .data)
        return try decode(body, path: path) { reader throws(JuteError) in
            try ZnodeData(from: &reader)
        }
    }

    /// Returns the names of a znode's children, in no particular order, and the stat of the znode.
    ///
    /// A watch fires when a child is created or deleted, or when the znode itself is deleted.
    /// Throws `noNode` if the znode does not exist; then no watch is set.
    public func getChildren(
        _ path: Path, watch: WatchOption = .none
    ) async throws(ZooKeeperError) -> ZnodeChildren {
        let body = try await watchable(.getChildren2, path, watch, .children)
        return try decode(body, path: path) { reader throws(JuteError) in
            try ZnodeChildren(from: &reader)
        }
    }

    private func watchable(
        _ type: OpCode, _ path: Path, _ watch: WatchOption, _ kind: WatchIntent.Kind
    ) async throws(ZooKeeperError) -> [UInt8] {
        let request = WatchableRequest(path: absolute(path), watch: watch.isSet)
        let intent = watch.request(kind, absolute(path))
        return try await call(type, path: path, watch: intent) { request.write(to: &$0) }
    }

    /// Returns the access control list and the stat of a znode.
    ///
    /// Throws `noNode` if the znode does not exist.
    public func getACL(_ path: Path) async throws(ZooKeeperError) -> ZnodeACL {
        let body = try await pathRequest(.getACL, path)
        return try decode(body, path: path) { reader throws(JuteError) in
            try ZnodeACL(from: &reader)
        }
    }

    /// Waits until the server has applied all writes that were acknowledged before this call.
    ///
    /// A read after `sync` sees the writes of other clients that were complete before it. Without
    /// `sync` a server may answer reads from an older state.
    public func sync(_ path: Path) async throws(ZooKeeperError) {
        _ = try await pathRequest(.sync, path)
    }

    /// Returns the paths of this session's ephemeral znodes that start with `prefix`.
    public func getEphemerals(_ prefix: Path) async throws(ZooKeeperError) -> [Path] {
        let body = try await pathRequest(.getEphemerals, prefix)
        let paths = try decode(body, path: prefix) { reader throws(JuteError) in
            try reader.readPaths() ?? []
        }
        return paths.map { relative($0) }
    }

    /// Returns the number of all znodes below a znode, at any depth.
    public func getAllChildrenNumber(_ path: Path) async throws(ZooKeeperError) -> Int32 {
        let body = try await pathRequest(.getAllChildrenNumber, path)
        return try decode(body, path: path) { reader throws(JuteError) in
            try reader.readInt32()
        }
    }

    /// Returns the identities that the server has recorded for this connection.
    public func whoAmI() async throws(ZooKeeperError) -> [Identity] {
        let body = try await call(.whoAmI, path: nil) { _ in }
        return try decode(body, path: nil) { reader throws(JuteError) in
            try WhoAmIResponse(from: &reader).credentials
        }
    }

    /// Returns the committed config of the ensemble: the data and the stat of `/zookeeper/config`.
    ///
    /// The path is the same with and without a chroot.
    public func getConfig(
        watch: WatchOption = .none
    ) async throws(ZooKeeperError) -> ZnodeData {
        let path: Path = "/zookeeper/config"
        let request = WatchableRequest(path: path, watch: watch.isSet)
        let intent = watch.request(.data, path)
        let body = try await call(.getData, path: path, watch: intent) { request.write(to: &$0) }
        // A read with a watch may lack the client addresses (`aviary.advertiseAddresses`).
        if watch.isSet { return try await getConfig() }
        return try decode(body, path: path) { reader throws(JuteError) in
            try ZnodeData(from: &reader)
        }
    }

    private func pathRequest(_ type: OpCode, _ path: Path) async throws(ZooKeeperError) -> [UInt8] {
        let bytes = absolute(path).bytes
        return try await call(type, path: path) { $0.writeBuffer(bytes) }
    }
}
