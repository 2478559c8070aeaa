import AviaryRecords
import NIOConcurrencyHelpers

/// The events of one persistent watch, as a sequence.
///
/// The sequence ends when its task is cancelled, when the watch is removed with `removeWatches`, and
/// when the client closes the session. It throws `sessionExpired` or `authFailed` if the session has
/// ended otherwise. Each event goes to one reader.
public struct WatchEvents: AsyncSequence, Sendable {
    /// Reads the events of a watch.
    public struct AsyncIterator: AsyncIteratorProtocol {
        fileprivate var events: AsyncStream<WatchEvent>.Iterator
        fileprivate let publisher: WatchPublisher
        fileprivate let throwEnd: @Sendable () throws(ZooKeeperError) -> Void

        /// Waits for the next event; returns nil at the end of the watch.
        public mutating func next() async throws(ZooKeeperError) -> WatchEvent? {
            try await next(isolation: #isolation)
        }

        /// Waits for the next event; returns nil at the end of the watch.
        public mutating func next(
            isolation actor: isolated (any Actor)?
        ) async throws(ZooKeeperError) -> WatchEvent? {
            if let missed = publisher.takeMissed() { return missed }
            if let event = await events.next(isolation: actor) {
                publisher.noteRead()
                return event
            }
            try throwEnd()
            return nil
        }
    }

    // The driver has only the publisher. So the stream ends when the program drops the sequence.
    private let stream: AsyncStream<WatchEvent>
    private let publisher: WatchPublisher
    private let throwEnd: @Sendable () throws(ZooKeeperError) -> Void

    /// Creates the events of a watch.
    ///
    /// `throwEnd` throws the reason why the session has ended, if the program must know it.
    init(
        _ stream: AsyncStream<WatchEvent>, _ publisher: WatchPublisher,
        throwEnd: @escaping @Sendable () throws(ZooKeeperError) -> Void
    ) {
        self.stream = stream
        self.publisher = publisher
        self.throwEnd = throwEnd
    }

    /// Returns a reader of the events.
    public func makeAsyncIterator() -> AsyncIterator {
        AsyncIterator(
            events: stream.makeAsyncIterator(), publisher: publisher, throwEnd: throwEnd)
    }
}

/// Passes the events of one watch from the event loop to the task that reads them.
///
/// A task that reads too slowly gets one event of the kind `changesMissed` in place of those for
/// which there is no room.
final class WatchPublisher: Sendable {
    /// The maximum number of unread events.
    static let unreadMax = 1_024

    private struct State {
        var unread = 0
        /// Whether events were dropped that the task does not know about yet.
        var isBehind = false
    }

    private let state = NIOLockedValueBox(State())
    private let path: Path
    private let continuation: AsyncStream<WatchEvent>.Continuation

    /// Creates the publisher of the watch at `path`.
    init(_ path: Path, _ continuation: AsyncStream<WatchEvent>.Continuation) {
        self.path = path
        self.continuation = continuation
    }

    func publish(_ event: WatchEvent) {
        guard event.kind != .sessionEnded else { return finish() }
        let isAccepted = state.withLockedValue { state in
            if state.unread >= Self.unreadMax { state.isBehind = true }
            if state.isBehind { return false }
            state.unread += 1
            return true
        }
        if isAccepted { continuation.yield(event) }
    }

    /// Ends the sequence after the events that it has.
    func finish() { continuation.finish() }

    /// Returns the event for dropped ones, once all earlier events were read.
    func takeMissed() -> WatchEvent? {
        let isDue = state.withLockedValue { state in
            guard state.isBehind, state.unread == 0 else { return false }
            state.isBehind = false
            return true
        }
        return isDue ? WatchEvent(kind: .changesMissed, path: path, zxid: Zxid(-1)) : nil
    }

    func noteRead() { state.withLockedValue { $0.unread -= 1 } }
}
