/// Decides up to when the command of a backup has everything.
///
/// A command can read a whole stream and then fail to store it. So after a failure, reading counts only
/// when the command has proven itself again.
struct StreamDelivery {
    /// Milliseconds since 1970; nil before the command has read anything.
    private(set) var time: Int64?
    /// The last failure, until the command has proven itself.
    private(set) var problem: String?
    private var proven: Int64?

    /// Notes that the command has read everything.
    ///
    /// `isProven`: it has ended with success, or has read an endless stream for long.
    mutating func read(at now: Int64, isProven: Bool) {
        if isProven { problem = nil }
        guard problem == nil else { return }
        time = now
        if isProven || proven == nil { proven = now }
    }

    mutating func failed(_ reason: String) { (problem, time) = (reason, proven) }
}
