// An average that follows a change, which the average since the start of a server hides for hours.

/// The mean of about the last thousand measurements.
struct RecentMean {
    private static let countMax = 1000.0

    private(set) var value = 0.0
    private var count = 0.0

    mutating func add(_ measurement: Int64) {
        count = min(count + 1, RecentMean.countMax)
        value += (Double(measurement) - value) / count
    }
}
