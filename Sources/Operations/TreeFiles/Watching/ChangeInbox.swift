import AviaryClient
import AviaryRecords
import Synchronization

/// The znodes that may have changed since the watch last read them.
///
/// Each znode is there once, however often it has changed.
final class ChangeInbox: Sendable {
    /// What to do next.
    enum Item: Equatable {
        /// Read this znode.
        case znode(Path)
        /// Read all znodes: changes may have been missed.
        case all
        /// Open a new session: the last one has ended.
        case sessionEnded
        /// Stop watching.
        case stop
    }

    private struct Contents {
        var paths: [Path] = []
        var first = 0
        var known: Set<Path> = []
        var isStale = false
        var hasEnded = false
        var isStopped = false

        mutating func next() -> Item? {
            if isStopped { return .stop }
            if hasEnded {
                (hasEnded, isStale) = (false, false)
                return .sessionEnded
            }
            if isStale {
                isStale = false
                return .all
            }
            guard first < paths.count else { return nil }
            defer {
                first += 1
                if first == paths.count { (paths, first) = ([], 0) }
            }
            known.remove(paths[first])
            return .znode(paths[first])
        }
    }

    private let contents = Mutex(Contents())
    private let arrivals: AsyncStream<Void>
    private let arrived: AsyncStream<Void>.Continuation

    init() {
        (arrivals, arrived) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    }

    /// Takes an event of the session.
    func receive(_ event: ClientEvent) {
        switch event {
        case .watch(let event) where event.kind != .childrenChanged: add([event.path])
        case .state(.connected), .state(.connectedReadOnly): change { $0.isStale = true }
        case .state(.expired), .state(.authFailed): change { $0.hasEnded = true }
        case .watch, .state, .noServerReached: break
        }
    }

    /// Adds znodes that may have changed.
    func add(_ paths: some Sequence<Path>) {
        change { contents in
            for path in paths where contents.known.insert(path).inserted {
                contents.paths.append(path)
            }
        }
    }

    /// Prepares for the events of a new session.
    func begin() { contents.withLock { $0.hasEnded = false } }

    /// Ends the watch.
    func stop() { change { $0.isStopped = true } }

    private func change(_ body: (inout Contents) -> Void) {
        contents.withLock { body(&$0) }
        arrived.yield()
    }

    /// Waits for the next item.
    func next() async -> Item {
        var iterator = arrivals.makeAsyncIterator()
        while true {
            if let item = contents.withLock({ $0.next() }) { return item }
            guard await iterator.next() != nil else { return .stop }
        }
    }
}
