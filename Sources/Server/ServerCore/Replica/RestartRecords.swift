import Tree

/// Estimates how many records of deleted znodes the tree would still have after a restart.
///
/// A start loads the last snapshot and replays the log. So it makes records for the most znodes that
/// the tree has had since that snapshot.
struct RestartRecords {
    private var nodeCountMax = 0
    private var last = (nodeCount: 0, recordCount: 0)

    mutating func beganSnapshot(of tree: DataTree) {
        nodeCountMax = tree.nodeCount
        last = (tree.nodeCount, tree.recordCount)
    }

    /// Returns the bytes of those records; nil if the tree has lost znodes since the last call.
    mutating func measure(_ tree: DataTree) -> Int? {
        defer { last = (tree.nodeCount, tree.recordCount) }
        // The tree adds a record only when all are in use.
        if tree.recordCount != last.recordCount { nodeCountMax = tree.recordCount }
        nodeCountMax = max(nodeCountMax, tree.nodeCount)
        guard tree.nodeCount >= last.nodeCount else { return nil }
        return (nodeCountMax - tree.nodeCount) * DataTree.recordSize
    }
}
