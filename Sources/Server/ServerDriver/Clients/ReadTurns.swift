/// Knows when a request may have waited in its socket.
///
/// The server reads all sockets that are ready, serves these requests, and then looks again. What comes
/// in the meantime waits. So a request has waited at most since the beginning of the turn before.
struct ReadTurns {
    /// Shorter waits do not matter, in milliseconds.
    static let waitMin: Int64 = 20

    /// The beginning of the turn before, in monotonic milliseconds.
    private var former: Int64 = 0
    /// The beginning of the present turn; nil before its first request.
    private var present: Int64?

    /// Whether no request of this turn has been read.
    var isAtStart: Bool { present == nil }

    /// Records that a request is read now; returns whether it may have waited.
    mutating func read(at now: Int64) -> Bool {
        if present == nil { present = now }
        return now - former >= ReadTurns.waitMin
    }

    /// Records that the requests of all sockets that were ready have been served.
    mutating func end() {
        if let present { former = present }
        present = nil
    }
}
