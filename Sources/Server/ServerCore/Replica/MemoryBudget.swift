/// How a server divides the memory at which the kernel kills it; all sizes are bytes.
package struct MemoryBudget: Equatable, Sendable {
    /// What the program needs without data and clients.
    private static let baseSize = 32 << 20

    /// The limit; nil if there is none.
    package let limit: Int?

    /// What the buffers go by: the limit, or a lower size from which the kernel throttles the server.
    package let size: Int?

    package init(limit: Int?, throttle: Int? = nil) {
        self.limit = limit
        self.size = throttle.map { min($0, limit ?? .max) } ?? limit
    }

    /// The most for the tree, which leaves a quarter for buffers and connections.
    package var tree: Int? { limit.map { max($0 / 8, $0 - $0 / 4 - Self.baseSize) } }

    /// What locks may take beyond `tree`.
    var lockReserve: Int { share(32, most: 64 << 20) }

    /// The committed proposals that a server keeps for learners.
    package var recent: Int { share(32, most: 64 << 20) }

    /// The history that a learner collects before it logs and applies it.
    package var pendingHistory: Int { share(16, most: 16 << 20) }

    /// The log entries that wait for the disk.
    package var logQueue: Int { share(32, most: 128 << 20) }

    /// Returns what a tree leaves free; nil without a limit.
    func spare(beside treeSize: Int) -> Int? { size.map { max(0, $0 - Self.baseSize - treeSize) } }

    /// Returns the most that may wait for one learner.
    func backlog(beside treeSize: Int) -> Int {
        min(1 << 30, max(2 * recent, (spare(beside: treeSize) ?? .max) / 3))
    }

    /// Returns a fraction of the limit, but not more than `most`.
    package func share(_ part: Int, most: Int) -> Int { min(most, (size ?? .max) / part) }
}
