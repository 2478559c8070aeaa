// Notices znodes whose sequence counter is near its end, while the tree changes or is loaded.
//
// The counter is the persisted cversion: the number of children ever created. It does not wrap around.
// It stays at 2147483647, and the leader refuses further sequential children.

package import AviaryRecords

/// The znodes with a high counter.
struct SequenceCounters {
    /// The counter from which a znode is noticed; a quarter of all numbers is left then.
    static let high: Int32 = 1_600_000_000

    var znodes: Set<ZnodeIndex> = []
    /// Whether a counter has become high, or has reached its end, since the owner last looked.
    var hasNews = false
}

extension DataTree {
    /// The znodes whose sequence counter is near its end or has reached it, ascending.
    package var highCounters: [(path: Path, isUsedUp: Bool)] {
        large.counters.znodes.map { (path: path(of: $0), isUsedUp: slab[$0].stat.cversion == .max) }
            .sorted { $0.path < $1.path }
    }

    /// Returns whether `highCounters` may have a new entry since the last call.
    package func takeCounterNews() -> Bool {
        defer { large.counters.hasNews = false }
        return large.counters.hasNews
    }

    /// Notes a znode that has got a stat with a high counter.
    @inline(never)
    func noteHighCounter(of index: ZnodeIndex) {
        if large.counters.znodes.insert(index).inserted || slab[index].stat.cversion == .max {
            large.counters.hasNews = true
        }
    }
}
