/// Decides when to take the next snapshot, by the number of logged records and their size.
///
/// Both limits are chosen at random each time, from the upper half of the configured values, so
/// that the servers of an ensemble do not all write snapshots at the same time.
package struct SnapshotSchedule: Sendable {
    private let recordCountMax: Int
    private let logSizeMax: Int64
    private var recordLimit = 0
    private var sizeLimit = Int64.max
    private var recordCount = 0
    private var logSize: Int64 = 0

    /// Makes a schedule.
    ///
    /// `recordCountMax` is `snapCount`, at least 2. `logSizeMax` is `snapSizeLimitInKb` in bytes; 0
    /// or less is no limit.
    package init(
        recordCountMax: Int = 100_000, logSizeMax: Int64 = 4 << 30,
        using random: inout some RandomNumberGenerator
    ) {
        self.recordCountMax = max(recordCountMax, 2)
        self.logSizeMax = logSizeMax
        restart(using: &random)
    }

    /// Counts logged records and their size.
    package mutating func logged(recordCount: Int, byteCount: Int64) {
        self.recordCount += recordCount
        self.logSize += byteCount
    }

    /// Whether it is time to roll the log and to begin a snapshot.
    package var isDue: Bool { recordCount > recordLimit || logSize > sizeLimit }

    /// Resets the counters and chooses new limits, after a snapshot was begun or postponed.
    package mutating func restart(using random: inout some RandomNumberGenerator) {
        recordCount = 0
        logSize = 0
        let half = recordCountMax / 2
        recordLimit = half + Int.random(in: 0..<half, using: &random)
        if logSizeMax > 1 {
            let halfSize = logSizeMax / 2
            sizeLimit = halfSize + Int64.random(in: 0..<halfSize, using: &random)
        }
    }
}
