import AviaryJute
import AviaryRecords

/// A simulated client, with the state that all later answers must agree with.
struct SimulatedClient {
    enum State: Equatable {
        case disconnected
        case dialing
        case connecting
        case connected
        /// The client has disappeared permanently, without closing its session.
        case vanished
    }

    enum Operation: Equatable {
        case create(Path)
        case createEphemeral(Path)
        case set(Path)
        /// Replaces the data only if the znode still has this version.
        case replace(Path, version: Int32)
        case get(Path)
        case exists(Path)
        case createNumbered
        /// Creates two znodes with one multi.
        case createTwo(Path, Path)
        /// Creates a znode that is deleted later.
        case createForNow(Path)
        case delete(Path)
        /// Creates a znode in a multi with a check that fails.
        case createNever(Path)
        case watch(Path)
        /// Asks whether the znode exists, and sets a watch for its creation.
        case await(Path)
        /// Lists the children of the root and sets a watch.
        case watchChildren
        /// Sets the watches of the previous connection again.
        case setWatches
        /// Asks for an ephemeral znode of a session that has ended.
        case existsNoMore(Path)
        /// Reads the feature flags, and so chooses Keeper's dialect.
        case flags
        case sync
        case ping
        case list
        case reconfigure(joining: String?, leaving: String?, version: Int64)
        case handOver(to: Int)
        case close
    }

    /// Watches that have not fired.
    struct Watches {
        /// Watched znodes, with the zxid of the last change that the client has seen.
        var changes: [Path: Zxid] = [:]
        /// Watched znodes that did not exist.
        var creations: Set<Path> = []
        /// The number of the root's children when the client set its watch.
        var children: Int32?

        var isEmpty: Bool { changes.isEmpty && creations.isEmpty && children == nil }
    }

    struct Pending {
        var xid: Xid
        var operation: Operation
        var sentAt: Int64
        /// The newest write whose reply any client had received when the request was sent.
        var lastWrite: Zxid
        /// The data that the request writes.
        var data: [UInt8]
        /// The operations of a multi of extended writes.
        var extended: [OpCode] = []
    }

    let number: Int
    let host: Int
    var state = State.disconnected
    /// The server of an inspector, which never changes; nil for other clients.
    var home: Int?
    var target = 0
    var end: SimulatedNetwork.End?
    var unread: [UInt8] = []
    var session = SessionID.none
    var password: [UInt8]?
    var lastXid: Int32 = 0
    /// Whether the server has announced all extended writes; nil without Keeper's dialect.
    var hasAllFlags: Bool?
    var pending: [Pending] = []
    /// Operations without a reply from closed connections.
    private var unanswered: [Operation] = []
    /// The time of the last received bytes.
    var lastHeard: Int64 = 0
    // The state that this session has seen. A new session starts without it.
    var lastZxid = Zxid.zero
    /// The zxid of the newest state that the client has seen of each znode.
    var seen: [Path: Zxid] = [:]
    /// The newest version that the client has seen of each znode.
    var versions: [Path: Int32] = [:]
    /// Znodes that this client has created and will delete later.
    var passing: [Path] = []
    /// The number of connections so far.
    var dialCount = 0
    /// An ephemeral znode that must exist until the session ends.
    var ephemeral: Path?
    /// The ephemeral znodes of ended sessions.
    var formerEphemerals: [Path] = []
    /// The watches of the session.
    var watches = Watches()
    var operationCount = 0
    var sessionCount = 0
    /// The names that an inspector has read.
    ///
    /// They are nil until only permanent znodes are left. `found` contains the zxid of the last
    /// change of each znode.
    var names: [Path]?
    var found: [Path: Zxid] = [:]
    var isDone = false
    var wantsList = true
    /// Whether this client is an operator.
    var isOperator = false

    init(number: Int, host: Int) {
        self.number = number
        self.host = host
    }

    /// Returns the operations that may be repeated, and forgets them.
    mutating func takeUnanswered() -> [Operation] {
        defer { unanswered = [] }
        return unanswered
    }

    mutating func disconnect() {
        end = nil
        hasAllFlags = nil
        unread = []
        unanswered += pending.map(\.operation).filter(\.isRepeatable)
        pending = []
        if state != .vanished { state = .disconnected }
    }

    /// Removes the state of a closed or expired session, whose end is committed.
    mutating func forgetSession() {
        session = .none
        password = nil
        lastZxid = .zero
        seen = [:]
        watches = Watches()
        if let ephemeral { formerEphemerals.append(ephemeral) }
        ephemeral = nil
    }

    /// Returns the frame of a request, and records that it waits for a reply.
    mutating func frame(
        _ operation: Operation, now: Int64, lastWrite: Zxid, padding: Int
    ) -> [UInt8] {
        var writer = JuteWriter()
        let start = writer.beginFrame()
        var xid = operation == .ping ? Xid.ping : .setWatches
        if operation != .ping, operation != .setWatches {
            lastXid += 1
            xid = Xid(lastXid)
        }
        let data = Array("\(number):\(lastXid)".utf8) + [UInt8](repeating: 7, count: padding)
        let extended = writeExtended(operation, xid, data, to: &writer)
        pending.append(
            Pending(
                xid: xid, operation: operation, sentAt: now, lastWrite: lastWrite, data: data,
                extended: extended))
        if extended.isEmpty { write(operation, xid, data, to: &writer) }
        writer.endFrame(start)
        return writer.copyBytes()
    }

    private func write(
        _ operation: Operation, _ xid: Xid, _ data: [UInt8], to writer: inout JuteWriter
    ) {
        func header(_ type: OpCode) {
            RequestHeader(xid: xid, type: type).write(to: &writer)
        }
        switch operation {
        case .create(let path), .createEphemeral(let path), .createForNow(let path):
            header(.create)
            let isEphemeral = operation == .createEphemeral(path)
            CreateRequest(path: path, data: data, acl: [.anyone], flags: isEphemeral ? 1 : 0)
                .write(to: &writer)
        case .set(let path):
            header(.setData)
            SetDataRequest(path: path, data: data, version: -1).write(to: &writer)
        case .replace(let path, let version):
            header(.setData)
            SetDataRequest(path: path, data: data, version: version).write(to: &writer)
        case .delete(let path):
            header(.delete)
            DeleteRequest(path: path, version: -1).write(to: &writer)
        case .get(let path), .watch(let path):
            header(.getData)
            let isWatching = operation == .watch(path)
            WatchableRequest(path: path, watch: isWatching).write(to: &writer)
        case .createNumbered:
            header(.create)
            CreateRequest(path: "/s", data: data, acl: [.anyone], flags: 2).write(to: &writer)
        case .createTwo, .createNever:
            header(.multi)
            operation.writeParts(data, to: &writer)
        case .exists(let path), .existsNoMore(let path), .await(let path):
            header(.exists)
            let isWatching = operation == .await(path)
            WatchableRequest(path: path, watch: isWatching).write(to: &writer)
        case .sync:
            header(.sync)
            writer.writeBuffer(Path.root.bytes)
        case .ping: header(.ping)
        case .flags: write(.get("/keeper/feature_flags"), xid, data, to: &writer)
        case .list, .watchChildren:
            header(.getChildren)
            WatchableRequest(path: .root, watch: operation == .watchChildren).write(to: &writer)
        case .setWatches:
            header(.setWatches)
            SetWatchesRequest(
                relativeZxid: lastZxid, dataWatches: watches.changes.keys.sorted(),
                existWatches: watches.creations.sorted(),
                childWatches: watches.children == nil ? [] : [.root]
            ).write(to: &writer)
        case .reconfigure(let joining, let leaving, let version):
            header(.reconfig)
            ReconfigRequest(
                joining: joining.map { ByteString($0) }, leaving: leaving.map { ByteString($0) },
                members: nil, version: version
            ).write(to: &writer)
        case .handOver(let server):
            header(.reconfig)
            ReconfigRequest(
                joining: nil, leaving: nil, members: ByteString("leader=\(server)"), version: -1
            ).write(to: &writer)
        case .close: header(.closeSession)
        }
    }

    /// Returns a connect request for the current session, or for a new one.
    func connectFrame() -> [UInt8] {
        var writer = JuteWriter()
        let start = writer.beginFrame()
        ConnectRequest(
            lastZxidSeen: lastZxid, timeout: 1500, session: session, password: password,
            readOnly: false
        ).write(to: &writer)
        writer.endFrame(start)
        return writer.copyBytes()
    }
}

extension SimulatedClient.Operation {
    /// Whether a repetition does no harm: it changes nothing, or may take effect again.
    fileprivate var isRepeatable: Bool {
        switch self {
        case .set, .createTwo: true
        default: false
        }
    }

    /// Writes the operations of a multi.
    fileprivate func writeParts(_ data: [UInt8], to writer: inout JuteWriter) {
        func part(_ type: OpCode) {
            MultiHeader(type: type, error: ErrorCode(rawValue: -1)).write(to: &writer)
        }
        func create(_ path: Path) {
            part(.create)
            CreateRequest(path: path, data: data, acl: [.anyone], flags: 0).write(to: &writer)
        }
        switch self {
        case .createTwo(let one, let other):
            create(one)
            create(other)
        case .createNever(let path):
            create(path)
            part(.check)
            CheckVersionRequest(path: .root, version: 4711).write(to: &writer)
        default: break
        }
        MultiHeader.end.write(to: &writer)
    }
}

extension ACL {
    /// All permissions for all clients.
    fileprivate static let anyone = ACL(
        permissions: Permissions(rawValue: 31), identity: Identity(scheme: "world", id: "anyone"))
}
