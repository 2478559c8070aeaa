/// Decides up to when the command of a backup has stored everything.
///
/// A command can read a whole stream and then fail to store it. So only the successful end of a stream
/// counts. An endless stream has no such end: reading counts, but after a failure only when the command
/// has read for long again.
struct StreamDelivery {
    /// Milliseconds since 1970; nil before the command has stored anything.
    private(set) var time: Int64?
    /// The last failure, until the command has proven itself.
    private(set) var problem: String?
    private var proven: Int64?

    /// Notes that the command has stored all writes up to `reach`, if that time is known.
    mutating func stored(upTo reach: Int64?) {
        problem = nil
        if let reach { (time, proven) = (reach, reach) }
    }

    /// Notes that the command has read an endless stream, with all writes up to `reach`.
    mutating func read(upTo reach: Int64?) {
        guard problem == nil, let reach else { return }
        (time, proven) = (reach, proven ?? reach)
    }

    mutating func failed(_ reason: String) { (problem, time) = (reason, proven) }
}
