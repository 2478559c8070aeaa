import Configuration
import DequeModule

/// Counts the unanswered requests of all clients, and decides when clients must wait.
struct RequestLoad {
    /// The number of unanswered requests, over all connections.
    private(set) var count = 0
    /// The most unanswered requests.
    ///
    /// Above it, a connection that sends another request is paused.
    var countMax: Int
    /// The bytes of the frame that is being handled.
    var frameSize = 0
    /// The `Work` of the frames that came together with it.
    var work = 0
    /// The bytes of all unanswered requests that count as large.
    private var largeBytes: Int64 = 0
    /// Connections that are paused until other requests have been answered, the longest waiting
    /// first.
    private var waiting = Deque<ConnectionID>()
    var limits: LimitConfiguration

    init(_ limits: LimitConfiguration, countMax: Int) {
        self.limits = limits
        self.countMax = countMax
    }

    // MARK: Requests

    /// Counts the request in the present frame.
    ///
    /// Returns its bytes if it counts as large, else 0.
    @inline(__always)
    mutating func add() -> Int64 {
        count += 1
        let least = limits.largeRequestSize
        let size = least >= 0 && frameSize > least ? Int64(frameSize) : 0
        largeBytes += size
        return size
    }

    /// Takes off a request that was answered or given up.
    mutating func remove(_ request: Connection.Outstanding) {
        largeBytes -= request.largeSize
        count -= 1
        assert(count >= 0 && largeBytes >= 0, "a request was taken off twice")
    }

    /// Whether the connection that has sent the last request must pause.
    @inline(__always)
    var isOverfull: Bool { count > countMax }

    /// Whether a request of this size fits in the limit for large requests, together with those in
    /// progress.
    func hasRoom(forRequestOf size: Int) -> Bool {
        guard limits.largeRequestSize >= 0, size > limits.largeRequestSize else { return true }
        return largeBytes + Int64(size) <= limits.largeRequestsMax
    }

    // MARK: Connections that wait

    /// Whether all clients must wait because too many requests are unanswered.
    @inline(__always)
    var isThrottling: Bool { limits.requestsMax > 0 && count >= limits.requestsMax }

    /// How many more requests are allowed before clients must wait.
    var room: Int64 { limits.requestsMax > 0 ? limits.requestsMax - Int64(count) : .max }

    /// Whether a connection waits.
    @inline(__always)
    var hasWaiting: Bool { !waiting.isEmpty }

    mutating func wait(_ connection: ConnectionID) { waiting.append(connection) }

    /// Returns the connection that has waited longest, and removes it.
    mutating func takeWaiting() -> ConnectionID? { waiting.popFirst() }
}
