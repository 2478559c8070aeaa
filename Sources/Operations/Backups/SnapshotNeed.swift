/// Decides when a backup takes its next snapshot.
///
/// A restored moment needs the snapshot before it and the log from there. More snapshots make a
/// restore faster, and let old files go earlier; each one costs the space of all data.
package struct SnapshotNeed: Sendable {
    private static let day: Int64 = 86_400_000
    /// The least log between two snapshots, in bytes: a second of work for a restore.
    private static let logSizeMin: Int64 = 256 << 20

    /// The longest time between two snapshots, in milliseconds.
    package let interval: Int64
    private var isRequested = false

    /// Creates the schedule of a backup that keeps moments for `keep` milliseconds; nil for ever.
    package init(keep: Int64?) {
        interval = keep.map { min(max($0 / 8, 60_000), SnapshotNeed.day) } ?? SnapshotNeed.day
    }

    /// Asks for a snapshot as soon as possible, because a file is damaged.
    package mutating func request() { isRequested = true }

    /// Returns whether a snapshot is due, and then forgets the request.
    ///
    /// `age` is the time since the last snapshot; it is negative if the clock was ahead then. `size` is
    /// the size of that snapshot. `logged` are the bytes of
    /// log after it.
    package mutating func isDue(age: Int64, size: Int64, logged: Int64) -> Bool {
        let isDue =
            isRequested || logged > max(size, SnapshotNeed.logSizeMin)
            || age.magnitude > interval.magnitude && logged > 0
        if isDue { isRequested = false }
        return isDue
    }
}
