import AviaryRecords
import DequeModule

/// The times at which transactions have reached a point on their way, such as the log on disk.
///
/// Transactions get there in order, and many at once. So one entry is enough for all of them, and
/// only the last seconds are kept.
struct StageTimestamps {
    private struct Entry {
        /// The last transaction that had passed at that time.
        var zxid: Zxid
        var time: Int64
    }

    /// The most entries.
    private static let countMax = 256
    /// The milliseconds that one entry covers.
    private let interval: Int64
    private var entries = Deque<Entry>()
    /// The time of the first transaction that the newest entry covers.
    private var beganAt: Int64 = 0
    /// The last transaction before the oldest entry.
    private var forgotten = Zxid.none

    init(interval: Int64) { self.interval = max(1, interval) }

    /// Records that all transactions up to `zxid` have passed.
    mutating func passed(through zxid: Zxid, at time: Int64) {
        guard let last = entries.last else { return begin(zxid, time) }
        if zxid <= last.zxid {
            // Two threads report, and the later one can be first.
            guard time > last.time else { return }
            // A new leader can give up transactions and assign their zxids again.
            entries.removeAll(keepingCapacity: true)
            forgotten = .none
            return begin(zxid, time)
        }
        guard time - beganAt >= interval else {
            return entries[entries.count - 1] = Entry(zxid: zxid, time: time)
        }
        if entries.count == StageTimestamps.countMax { forgotten = entries.removeFirst().zxid }
        begin(zxid, time)
    }

    private mutating func begin(_ zxid: Zxid, _ time: Int64) {
        entries.append(Entry(zxid: zxid, time: time))
        beganAt = time
    }

    /// Returns when a transaction has passed; nil if it has not, or too long ago.
    func time(of zxid: Zxid) -> Int64? {
        guard zxid > forgotten else { return nil }
        var low = 0
        var high = entries.count
        while low < high {
            let middle = (low + high) / 2
            if entries[middle].zxid < zxid { low = middle + 1 } else { high = middle }
        }
        return low < entries.count ? entries[low].time : nil
    }
}
