/// A reading of both clocks.
///
/// The driver takes it; the server core never reads a clock.
package struct Moment: Sendable {
    /// Milliseconds of a clock that never jumps, for timeouts.
    package var monotonicMilliseconds: Int64
    /// Milliseconds since 1970, for the time in transactions.
    package var wallMilliseconds: Int64
    package init(monotonicMilliseconds: Int64, wallMilliseconds: Int64) {
        self.monotonicMilliseconds = monotonicMilliseconds
        self.wallMilliseconds = wallMilliseconds
    }
}

/// A connection on the client port.
package struct ConnectionID: Hashable, Comparable, Sendable {
    /// The number that the driver assigned.
    package var rawValue: Int64
    package init(_ rawValue: Int64) { self.rawValue = rawValue }
    package static func < (left: ConnectionID, right: ConnectionID) -> Bool {
        left.rawValue < right.rawValue
    }
}
