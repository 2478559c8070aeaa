import AviaryRecords

/// Finds connections that may have been silent for too long.
///
/// Connections are kept in buckets of one interval. Traffic only records the time at the
/// connection. When a bucket is due, each of its connections is closed or moved to a later bucket.
/// A silent connection is therefore closed between one and two intervals after its last bytes, as
/// in Apache ZooKeeper.
struct SilentConnections {
    private var buckets: [Int64: [ConnectionID]] = [:]
    /// The deadlines of all buckets, ascending.
    private var deadlines: [Int64] = []
    private let interval: Int64

    init(interval: Int64) { self.interval = max(1, interval) }

    /// The deadline of the next bucket.
    var nextDeadline: Int64? { deadlines.first }

    /// Returns the deadline of a connection whose last bytes came at `time`, and that may be silent
    /// for `timeout`.
    func deadline(heardAt time: Int64, timeout: Int64) -> Int64 {
        ((time + timeout) / interval + 1) * interval
    }

    mutating func enter(_ id: ConnectionID, at deadline: Int64) {
        if buckets[deadline]?.append(id) != nil { return }
        buckets[deadline] = [id]
        deadlines.insert(deadline, at: deadlines.firstIndex { $0 > deadline } ?? deadlines.count)
    }

    /// Removes and returns the connections in all due buckets, in the order of their numbers.
    mutating func take(now: Int64) -> [ConnectionID] {
        var due: [ConnectionID] = []
        while let deadline = deadlines.first, deadline <= now {
            deadlines.removeFirst()
            due += buckets.removeValue(forKey: deadline) ?? []
        }
        return due.sorted()
    }
}
