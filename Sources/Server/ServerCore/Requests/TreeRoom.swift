import AviaryRecords
import Tree

/// How large the tree may become, in the bytes of `DataTree.memorySize`.
struct TreeRoom {
    /// The most bytes of a znode that counts as a lock.
    static let lockSizeMax = 4096
    /// The ephemerals from which a session no longer counts as a holder of locks.
    static let lockCountMax = 1000

    private(set) var sizeMax = Int.max
    /// The bytes that locks may add to a full tree.
    private(set) var reserve = 0
    /// The size at which that reserve begins.
    private var base = Int.max
    /// The server whose free memory sets `sizeMax`; nil if a share of a limit does.
    private(set) var shortServer: ServerID?
    /// The most bytes that a voter keeps of deleted znodes.
    private(set) var idleSize = 0

    var sizeMaxWithReserve: Int { base + reserve }

    /// Takes the least room of all voters.
    mutating func update(_ voters: [ServerID: MemoryReport], _ tree: DataTree) {
        var next = TreeRoom()
        for (server, report) in voters.sorted(by: { $0.key < $1.key }) {
            // A server that has run for longer can keep more records of deleted znodes.
            let extra = max(0, report.recordCount - tree.recordCount) * DataTree.recordSize
            next.idleSize = max(
                next.idleSize, (report.recordCount - tree.nodeCount) * DataTree.recordSize)
            let share = MemoryBudget(limit: report.limit).tree ?? .max
            let size = min(share, report.treeSizeMax ?? .max)
            guard size != .max, max(0, size - extra) < next.sizeMax else { continue }
            next.sizeMax = max(0, size - extra)
            next.reserve = MemoryBudget(limit: report.limit ?? max(size, 32 << 20)).lockReserve
            next.shortServer = size < share ? server : nil
        }
        // A tree that is too large already still gets a reserve, but only one. A new leader does not
        // know where the last one began. Neither locks nor quotas get a tree two reserves too far.
        let size = tree.memorySize
        let isInReserve = base == .max && size - 2 * next.reserve <= next.sizeMax
        next.base = isInReserve ? next.sizeMax : max(next.sizeMax, min(base, size))
        self = next
    }

    /// Returns the bytes that the deletes of a multi do not free, because no create takes their records.
    static func recordsLeft(by bodies: [TransactionBody]) -> Int {
        var count = 0
        for body in bodies {
            if case .delete = body { count += 1 } else if case .create = body { count -= 1 }
        }
        return max(0, count) * DataTree.recordSize
    }
}

/// The size to which this server's free memory lets the tree grow.
struct MeasuredRoom {
    /// The best of so many measurements counts, so that a burst of buffers refuses no write.
    private static let sampleCount = 5
    private var samples: [Int] = []

    /// The size in bytes; nil if nothing was measured.
    var treeSizeMax: Int? { samples.max() }

    mutating func add(free: Int, treeSize: Int) {
        samples = Array(samples.suffix(Self.sampleCount - 1)) + [max(0, treeSize + free)]
    }
}
