public import AviaryRecords

/// A change that a watch has reported.
public struct WatchEvent: Equatable, Sendable {
    /// What a watch reports.
    @nonexhaustive
    public enum Kind: Equatable, Sendable {
        /// The znode was created.
        case created
        /// The znode was deleted.
        case deleted
        /// The data of the znode was replaced.
        case dataChanged
        /// A child of the znode was created or deleted.
        case childrenChanged
        /// The session has ended, and with it the watch.
        case sessionEnded
        /// Changes may have been missed: read the znodes again.
        ///
        /// Only persistent watches with a watcher of their own report this. It happens when the
        /// client has connected again, because a server does not repeat the events of such watches,
        /// and when a program reads its events too slowly.
        case changesMissed
        /// An event type that this client does not know.
        case other(Int32)
    }

    /// What has happened.
    public var kind: Kind
    /// The path of the changed znode; the watched path if the kind is not a change.
    public var path: Path
    /// The zxid of the change; -1 if the server did not send it.
    public var zxid: Zxid

    /// Creates an event.
    public init(kind: Kind, path: Path, zxid: Zxid) {
        self.kind = kind
        self.path = path
        self.zxid = zxid
    }
}

/// The range of a persistent watch.
@nonexhaustive
public enum WatchMode: Hashable, Sendable {
    /// The znode and the list of its children.
    case persistent
    /// The znode and all znodes below it.
    ///
    /// Each change is reported with the path of the changed znode, and there are no events of the
    /// kind `childrenChanged`.
    case recursive

    var request: AddWatchRequest.Mode { self == .recursive ? .recursive : .persistent }
    var intent: WatchIntent.Kind { self == .recursive ? .recursive : .persistent }
}

/// The kinds of watches that a client can remove.
@nonexhaustive
public enum WatchKind: Hashable, Sendable {
    /// Watches that `getChildren` has set.
    case children
    /// Watches that `getData` and `exists` have set.
    case data
    /// All watches.
    case any
    /// The watch that `addWatch` has set with the mode `persistent`.
    case persistent
    /// The watch that `addWatch` has set with the mode `recursive`.
    case recursive

    func request(for path: Path) -> WatchSelectionRequest {
        let selection: WatchSelectionRequest.Selection =
            switch self {
            case .children: .children
            case .data: .data
            case .any: .any
            case .persistent: .persistent
            case .recursive: .recursive
            }
        return WatchSelectionRequest(path: path, selection: selection)
    }
}

extension WatchEvent {
    func relative(to chroot: Chroot) -> WatchEvent {
        WatchEvent(kind: kind, path: chroot.relative(path), zxid: zxid)
    }
}
