import DequeModule

/// The room on a disk of the server, as the driver has measured it.
package struct DiskSpace: Equatable, Sendable {
    /// The setting whose directory is there: `dataDir` or `dataLogDir`.
    ///
    /// If both are on the same disk, it is `dataDir`.
    package let name: String
    package let path: String
    package let freeBytes: Int64
    /// Whether snapshots go there.
    package let hasSnapshots: Bool
    /// The bytes of the server's logs and snapshots there; nil while purging is off.
    package var purgeableBytes: Int64?

    package init(name: String, path: String, freeBytes: Int64, hasSnapshots: Bool) {
        self.name = name
        self.path = path
        self.freeBytes = freeBytes
        self.hasSnapshots = hasSnapshots
    }
}

/// Foresees that a disk will be full, from its free space and the growth of the last hour.
struct DiskForecast {
    /// What is wrong with a disk.
    enum Danger: Equatable {
        /// The log or the next snapshot will soon have no room.
        case isNearlyFull
        /// The disk will be full after this time, in milliseconds.
        case fillsUp(in: Int64)
    }

    private static let hour: Int64 = 3_600_000
    /// The growth of a shorter time says too little.
    private static let observedMin = hour / 4
    /// The time in which an operator can make room.
    private static let warnedAhead = 6 * hour
    /// The room for the log that a server should always have.
    private static let logSize: Int64 = 64 << 20

    private(set) var freeBytes: Int64 = 0
    private(set) var danger: Danger?
    private var samples = Deque<(time: Int64, free: Int64)>()

    /// Records the free space.
    ///
    /// `snapshotSize`: the size of the next snapshot; 0 if it goes to another disk. Returns a danger
    /// that is new.
    mutating func measured(
        _ free: Int64, purgeable: Int64 = 0, snapshotSize: Int64, _ now: Int64
    ) -> Danger? {
        freeBytes = free
        // The server makes room by itself, down to one snapshot.
        let free = min(free, .max / 2) + max(0, purgeable - snapshotSize)
        samples.append((now, free))
        while let first = samples.first, first.time < now - DiskForecast.hour {
            samples.removeFirst()
        }
        // Once reported, the danger is over only with twice as much room or time.
        let margin: Int64 = danger == nil ? 1 : 2
        let before = danger
        danger = nil
        if free < (snapshotSize + DiskForecast.logSize) * margin {
            danger = .isNearlyFull
        } else if let left = timeLeft(snapshotSize), left < DiskForecast.warnedAhead * margin {
            danger = .fillsUp(in: left)
        }
        return before == nil ? danger : nil
    }

    /// Returns when the disk is full if it goes on growing as in the last hour; nil if it does not
    /// grow.
    private func timeLeft(_ snapshotSize: Int64) -> Int64? {
        guard let first = samples.first, let last = samples.last,
            last.time - first.time >= DiskForecast.observedMin
        else { return nil }
        // One snapshot is no trend: an older one is deleted for it sooner or later.
        let growth = first.free - last.free - snapshotSize
        guard growth > 0 else { return nil }
        let left = Double(last.free) / Double(growth) * Double(last.time - first.time)
        // Some network file systems report more free space than this time could be converted for.
        return left < Double(2 * DiskForecast.warnedAhead) ? Int64(left) : nil
    }
}
