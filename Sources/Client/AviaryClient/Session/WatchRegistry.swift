import AviaryJute
import AviaryRecords

/// The watches that a session has set.
///
/// A server removes a watch when the connection ends. The client therefore keeps its watches, to
/// set them again on the next server and to find their watchers.
struct WatchRegistry: Equatable {
    /// The maximum number of watches.
    ///
    /// Reads that would set another one fail.
    static let countMax = 1_000_000
    /// The maximum size of all paths in one `setWatches` request.
    ///
    /// Other clients use the same limit.
    static let frameBytesMax = 128 * 1024

    private var data: [Path: [WatcherID]] = [:]
    private var existence: [Path: [WatcherID]] = [:]
    private var children: [Path: [WatcherID]] = [:]
    /// Persistent watches, which stay until they are removed; `recursive` holds the recursive ones.
    private var persistent: [Path: [WatcherID]] = [:]
    private var recursive: [Path: [WatcherID]] = [:]

    /// The number of watches.
    ///
    /// Several watches of one path count separately.
    private(set) var count = 0
    var isFull: Bool { count >= Self.countMax }
    var isEmpty: Bool { count == 0 }

    /// Returns whether a request with the result `error` has set its watch.
    static func isLeft(_ kind: WatchIntent.Kind, error: ErrorCode) -> Bool {
        // `exists` also sets a watch if the znode does not exist.
        error == .ok || (error == .noNode && kind == .existence)
    }

    /// Adds the watch of a request with the result `error`, if the request has set it.
    mutating func left(_ intent: WatchIntent, error: ErrorCode) {
        guard Self.isLeft(intent.kind, error: error) else { return }
        switch intent.kind {
        case .children: count += Self.add(intent, to: &children)
        case .existence where error == .noNode: count += Self.add(intent, to: &existence)
        case .data, .existence: count += Self.add(intent, to: &data)
        case .persistent: count += Self.add(intent, to: &persistent)
        case .recursive: count += Self.add(intent, to: &recursive)
        }
    }

    private static func add(_ intent: WatchIntent, to table: inout [Path: [WatcherID]]) -> Int {
        if intent.watcher == .session, table[intent.path]?.first == .session { return 0 }
        // `add` finds the session's own listener at the first place.
        let place = intent.watcher == .session ? 0 : table[intent.path]?.count ?? 0
        table[intent.path, default: []].insert(intent.watcher, at: place)
        return 1
    }

    /// Returns the watchers of an event, each once, the oldest first, and removes watches that fire
    /// once.
    mutating func fire(_ kind: WatchEvent.Kind, at path: Path) -> [WatcherID] {
        var told: [WatcherID] = []
        switch kind {
        case .created, .dataChanged:
            told += data.removeValue(forKey: path) ?? []
            told += existence.removeValue(forKey: path) ?? []
        case .deleted:
            told += data.removeValue(forKey: path) ?? []
            told += existence.removeValue(forKey: path) ?? []
            told += children.removeValue(forKey: path) ?? []
        case .childrenChanged:
            told += children.removeValue(forKey: path) ?? []
        case .sessionEnded, .changesMissed, .other:
            break
        }
        count -= told.count
        return Self.sortedOnce(told + lasting(kind, at: path))
    }

    /// Returns the watchers of persistent and recursive watches, which stay after the event.
    private func lasting(_ kind: WatchEvent.Kind, at path: Path) -> [WatcherID] {
        var told = persistent[path] ?? []
        // A recursive watch reports each child itself, not a change of the parent's list.
        guard kind != .childrenChanged, !recursive.isEmpty else { return told }
        var above: Path? = path
        while let watched = above {
            told += recursive[watched] ?? []
            above = watched.parent
        }
        return told
    }

    /// Removes the selected watches of a path, and returns their watchers.
    mutating func forget(_ selection: WatchKind, at path: Path) -> [WatcherID] {
        var ended: [WatcherID] = []
        func take(_ table: inout [Path: [WatcherID]]) {
            ended += table.removeValue(forKey: path) ?? []
        }
        let isAny = selection == .any
        if isAny || selection == .children { take(&children) }
        if isAny || selection == .data {
            take(&data)
            take(&existence)
        }
        if isAny || selection == .persistent { take(&persistent) }
        if isAny || selection == .recursive { take(&recursive) }
        count -= ended.count
        return Self.sortedOnce(ended)
    }

    /// Removes the watch of one watcher.
    ///
    /// Returns whether it was the last watch of its kind at its path.
    mutating func remove(_ watch: WatchIntent) -> Bool {
        switch watch.kind {
        case .data: remove(watch, from: \.data)
        case .existence: remove(watch, from: \.existence) || remove(watch, from: \.data)
        case .children: remove(watch, from: \.children)
        case .persistent: remove(watch, from: \.persistent)
        case .recursive: remove(watch, from: \.recursive)
        }
    }

    private mutating func remove(
        _ watch: WatchIntent, from table: WritableKeyPath<Self, [Path: [WatcherID]]>
    ) -> Bool {
        guard let place = self[keyPath: table][watch.path]?.firstIndex(of: watch.watcher) else {
            return false
        }
        self[keyPath: table][watch.path]?.remove(at: place)
        count -= 1
        guard self[keyPath: table][watch.path]?.isEmpty == true else { return false }
        self[keyPath: table].removeValue(forKey: watch.path)
        return true
    }

    /// The watchers of persistent and recursive watches, without the session's own listener.
    var lastingWatchers: [(Path, [WatcherID])] {
        let paths = Set(persistent.keys).union(recursive.keys).sorted()
        return paths.compactMap { path in
            let all = (persistent[path] ?? []) + (recursive[path] ?? [])
            let watchers = Self.sortedOnce(all.filter { $0 != .session })
            return watchers.isEmpty ? nil : (path, watchers)
        }
    }

    /// Removes all watches, and returns the watchers of each path, to report the end of the
    /// session.
    mutating func removeAll() -> [(Path, [WatcherID])] {
        var told: [Path: [WatcherID]] = [:]
        for table in [data, existence, children, persistent, recursive] {
            for (path, watchers) in table { told[path, default: []] += watchers }
        }
        self = WatchRegistry()
        return told.keys.sorted().map { ($0, Self.sortedOnce(told[$0, default: []])) }
    }

    private static func sortedOnce(_ watchers: [WatcherID]) -> [WatcherID] {
        var result: [WatcherID] = []
        for watcher in watchers.sorted() where watcher != result.last { result.append(watcher) }
        return result
    }

    /// Returns the requests that set all watches on a new server.
    ///
    /// The server at once reports changes after `zxid`.
    func requests(since zxid: Zxid) -> [SetWatchesRequest] {
        var requests: [SetWatchesRequest] = []
        var next = SetWatchesRequest(
            relativeZxid: zxid, dataWatches: [], existWatches: [], childWatches: [])
        let empty = next
        var size = 0
        func make(room bytes: Int) {
            if size + bytes > Self.frameBytesMax, next != empty {
                requests.append(next)
                next = empty
                size = 0
            }
            size += bytes
        }
        for path in data.keys.sorted() {
            make(room: path.bytes.count)
            next.dataWatches?.append(path)
        }
        for path in existence.keys.sorted() {
            make(room: path.bytes.count)
            next.existWatches?.append(path)
        }
        for path in children.keys.sorted() {
            make(room: path.bytes.count)
            next.childWatches?.append(path)
        }
        for path in persistent.keys.sorted() {
            make(room: path.bytes.count)
            next.persistentWatches?.append(path)
        }
        for path in recursive.keys.sorted() {
            make(room: path.bytes.count)
            next.recursiveWatches?.append(path)
        }
        if next != empty { requests.append(next) }
        return requests
    }
}
