/// Limits the log lines that other programs can cause, so that they cannot fill the disk.
///
/// In ten minutes, each topic gets one line for each source, and at most 20 lines. The first line
/// after that time says how many were left out.
package struct RepeatedLines: Sendable {
    private static let period: Int64 = 600_000
    private static let sourceCountMax = 20

    /// The lines of one topic in one period.
    private struct Period {
        let start: Int64
        var sources: Set<String> = []
        var leftOut = 0
    }

    private var periods: [String: Period] = [:]

    /// Creates a limit that has seen no lines.
    package init() {}

    /// Returns the line to log, or nil if it is left out.
    ///
    /// `topic` must be one of a few fixed texts. `source` is mostly an address without its port.
    /// `now`: milliseconds of a monotonic clock.
    package mutating func line(
        _ topic: String, from source: String, now: Int64, _ text: @autoclosure () -> String
    ) -> String? {
        var period = periods.removeValue(forKey: topic) ?? Period(start: now)
        defer { periods[topic] = period }
        var remark = ""
        if now - period.start >= RepeatedLines.period {
            if period.leftOut > 0 { remark = " (lines of this kind left out: \(period.leftOut))" }
            period = Period(start: now)
        }
        guard period.sources.count < RepeatedLines.sourceCountMax,
            period.sources.insert(source).inserted
        else {
            period.leftOut += 1
            return nil
        }
        if period.sources.count == RepeatedLines.sourceCountMax {
            remark = " (further lines of this kind are left out for up to ten minutes)"
        }
        return text() + remark
    }
}
