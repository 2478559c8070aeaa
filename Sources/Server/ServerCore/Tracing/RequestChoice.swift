import AviaryRecords

/// Chooses the requests whose time is explained: slow ones, large answers, and some examples.
///
/// Every request asks it, and all others leave no trace. So what changes here is plain memory, as in
/// `Metrics`: with variables of a class, each request would pay for several exclusivity checks.
@safe
final class RequestChoice {
    private struct Cells {
        var sampleAt: Int64
        /// The size from which an answer is chosen; 0 while an example is due.
        var sizeMin: Int
        var arrivedAt: Int64 = 0
        var isPending = false
    }

    /// The size from which an answer may need time to leave.
    ///
    /// Smaller ones fit into the buffer of the socket, unless the client reads nothing at all.
    private static let largeSize = 64 << 10
    /// The least milliseconds between two examples.
    private static let sampleInterval: Int64 = 100

    private let latencyMin: Int64
    private let sizeMin: Int
    private let cells: UnsafeMutablePointer<Cells>

    init(_ settings: TracingSettings) {
        latencyMin = settings.slowMilliseconds > 0 ? settings.slowMilliseconds : .max
        sizeMin = latencyMin != .max || settings.warnsAhead ? RequestChoice.largeSize : .max
        unsafe cells = .allocate(capacity: 1)
        unsafe cells.initialize(
            to: Cells(sampleAt: settings.exportsSpans ? 0 : .max, sizeMin: sizeMin))
    }

    deinit {
        unsafe cells.deinitialize(count: 1)
        unsafe cells.deallocate()
    }

    /// Whether a request may be slow, or is an example of all requests.
    @inline(__always)
    func isMade(latency: Int64, size: Int) -> Bool {
        unsafe latency >= latencyMin || size >= cells.pointee.sizeMin
    }

    /// Whether a request was chosen whose path is not known yet.
    @inline(__always)
    var isPending: Bool {
        get { unsafe cells.pointee.isPending }
        set { unsafe cells.pointee.isPending = newValue }
    }

    /// The arrival of the requests that are being read, in monotonic milliseconds.
    ///
    /// It was earlier than now if the server did not take the requests of this connection.
    @inline(__always)
    var arrivedAt: Int64 { unsafe cells.pointee.arrivedAt }

    /// Begins with the requests of one connection that can be read now.
    func begin(arrivedAt: Int64, now: Int64) {
        unsafe cells.pointee.arrivedAt = arrivedAt
        // Looking at the time here is cheaper than at each answer.
        if unsafe now >= cells.pointee.sampleAt { unsafe cells.pointee.sizeMin = 0 }
    }

    /// Whether this request is an example of all requests.
    func takesSample(_ now: Int64) -> Bool {
        guard now >= (unsafe cells.pointee.sampleAt) else { return false }
        unsafe cells.pointee.sampleAt = now + RequestChoice.sampleInterval
        unsafe cells.pointee.sizeMin = sizeMin
        return true
    }

    /// Whether any request can count as slow.
    var findsSlowRequests: Bool { latencyMin != .max }

    /// Whether a request of this duration is slow.
    func isSlow(_ milliseconds: Int64) -> Bool { milliseconds >= latencyMin }
}
