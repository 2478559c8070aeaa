import AviaryJute
import AviaryRecords
import Quorum
import Tree

// The limit of the tree, and what the server tells about it.

extension Replica {
    private static let memoryAdvice =
        "Delete znodes, or raise the memory limit of all servers (aviary.memoryLimitMb, or that of their containers)"

    /// Takes this server's limit, or as a leader that of the smallest voter.
    func updateTreeLimit() {
        var limit = settings.limitsTree ? settings.memory.limit : nil
        if isPrimary, let other = peer?.smallestMemoryLimit { limit = min(limit ?? .max, other) }
        guard limit != preparation.room.budget.limit else { return }
        preparation.room = TreeRoom(MemoryBudget(limit: limit), treeSize: tree.memorySize)
    }

    /// Handles an applied transaction.
    func watchGrowth(_ events: [TreeEvent]) {
        guard growth.hasGrown(to: tree.memorySize, by: preparation.room.sizeMax / 128),
            let event = events.last(where: { $0.kind == .created })
                ?? events.first(where: { $0.kind == .dataChanged })
        else { return }
        growth.add(event.path)
        if isNearlyFull {
            logMemory("nearly full", "The leader will soon refuse writes that add data")
        }
    }

    /// Handles a write that was refused.
    func noteNoRoom(for path: Path) {
        growth.refusals = (growth.refusals.count + 1, now.monotonicMilliseconds)
        growth.add(path)
        logMemory("full", "Writes that add data get the error QuotaExceeded")
    }

    private var isNearlyFull: Bool { tree.memorySize > preparation.room.sizeMax / 5 * 4 }

    private func logMemory(_ state: String, _ effect: String) {
        let line = repeatedLines.line(
            "memory", from: state, now: now.monotonicMilliseconds,
            "The tree is \(state): it has \(tree.memorySize >> 20) of \(preparation.room.sizeMax >> 20) MiB, and "
                + "\((growth.subtree ?? .root).inLog) grows. \(effect). \(Self.memoryAdvice)")
        if let line { log(.warning, line) }
    }

    var memoryWarnings: [StandingWarning] {
        guard isNearlyFull else { return [] }
        let isRefusing =
            growth.refusals.time.map { now.monotonicMilliseconds - $0 < 60_000 } ?? false
        let text =
            isRefusing
            ? "the tree is full: the leader refuses writes that add data"
            : "the tree has over 80 % of the memory that it may use"
        guard let subtree = growth.subtree else {
            return [StandingWarning(text, isError: isRefusing)]
        }
        return [StandingWarning(about: subtree, "grows, and \(text)", isError: isRefusing)]
    }

    var memorySamples: [MetricSample] {
        guard let sizeMax = preparation.room.budget.tree else { return [] }
        var samples = [
            MetricSample("tree_memory_bytes", .gauge(Int64(tree.memorySize))),
            MetricSample("tree_memory_limit_bytes", .gauge(Int64(sizeMax))),
            MetricSample("tree_memory_refusal_count", .counter(growth.refusals.count)),
        ]
        if isNearlyFull {
            let visible =
                admits([]) ? visiblePath(growth.subtree ?? .root, credentials: []) : Path.root
            samples.append(
                MetricSample("tree_nearly_full", label: ByteString(visible.bytes), .gauge(1)))
        }
        return samples
    }
}
