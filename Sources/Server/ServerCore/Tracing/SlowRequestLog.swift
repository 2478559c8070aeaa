/// Counts the slow requests, and limits the lines about them.
struct SlowRequestLog {
    /// The most lines in a second.
    private static let linesMax = 5

    /// The number of slow requests.
    private(set) var count: Int64 = 0
    /// The milliseconds that slow requests have spent on each cause.
    private(set) var times = [Int64](repeating: 0, count: RequestTrace.Cause.allCases.count)
    private var beganAt: Int64 = 0
    private var lineCount = 0
    /// The slow requests since `beganAt` without a line.
    private var leftOut = 0

    /// When the number of the requests without a line is due; nil if all had one.
    var nextDeadline: Int64? { leftOut > 0 ? beganAt + 1000 : nil }

    /// Counts a slow request.
    ///
    /// Returns its line for the log; nil if there were too many in this second.
    mutating func add(_ trace: RequestTrace, _ now: Int64) -> String? {
        count(now)
        for step in trace.steps { times[step.cause.rawValue] += step.milliseconds }
        guard lineCount < SlowRequestLog.linesMax else {
            leftOut += 1
            return nil
        }
        lineCount += 1
        return trace.line
    }

    /// Counts a slow request without an explanation.
    mutating func addUnexplained(_ now: Int64) {
        count(now)
        leftOut += 1
    }

    private mutating func count(_ now: Int64) {
        count += 1
        if now - beganAt >= 1000, leftOut == 0 { (beganAt, lineCount) = (now, 0) }
    }

    /// Returns the line about the requests without one, when it is due.
    mutating func hitDeadline(_ now: Int64) -> String? {
        guard let nextDeadline, now >= nextDeadline else { return nil }
        defer { (beganAt, lineCount, leftOut) = (now, 0, 0) }
        return "Slow requests: \(leftOut) more, left out here. 'mntr' has the sums by cause "
            + "(slow_request_time)"
    }
}
