import AviaryJute
import AviaryRecords
import Configuration
import Quorum
import Tree

// The limit of the tree, and what the server tells about it.

extension Replica {
    private var memoryAdvice: String {
        preparation.room.shortServer == nil
            ? "Delete znodes, or raise the memory limit of all servers (aviary.memoryLimitMb, or that of their containers)"
            : "Delete znodes, or give the servers more memory"
    }

    private var ownMemory: MemoryReport {
        guard settings.limitsTree else { return MemoryReport(limit: nil) }
        return MemoryReport(
            limit: settings.memory.limit, treeSizeMax: measuredRoom.treeSizeMax,
            recordCount: tree.recordCount)
    }

    /// Handles the driver's measurement of each second.
    ///
    /// `free`: the bytes that the process can still take, negative if it has too many; nil if that sets no limit.
    package func measuredMemory(free: Int?, _ now: Moment) {
        self.now = now
        if let free {
            measuredRoom.add(free: free, treeSize: tree.memorySize)
        } else {
            measuredRoom = MeasuredRoom()
        }
        let report = ownMemory
        peer?.measured(report)
        updateTreeLimit()
        // The warning advises a restart, which frees only what was deleted before the last snapshot.
        if let size = snapshots.restartRecords.measure(tree), isWorthRestart(size), isNearlyFull,
            !tree.isFrozen, !isReadOnly
        {
            makeRoom(now)
        }
    }

    private func isWorthRestart(_ idleSize: Int) -> Bool {
        idleSize > max(preparation.room.sizeMax, tree.memorySize) / 16
    }

    /// Takes this server's room, or as a leader the least of all voters.
    func updateTreeLimit() {
        var voters = isPrimary ? peer?.memoryReports ?? [:] : [:]
        let own = ownMemory
        if own.limit != nil || own.treeSizeMax != nil { voters[settings.server] = own }
        guard !voters.isEmpty || preparation.room.sizeMax != .max else { return }
        preparation.room.update(voters, tree)
    }

    /// Sentences about memory that deletes cannot free; empty if there is little of it.
    private var otherMemoryCauses: String {
        let room = preparation.room
        var text = ""
        if let server = room.shortServer {
            text +=
                ". \(role == .standalone ? "The server" : "Server \(server)") has little free memory: "
                + "connections, watches and other programs take it too"
        }
        if isWorthRestart(room.idleSize) {
            text +=
                ". Deleted znodes still take room, which a restart of each server frees: aviary roll"
        }
        return text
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
        logMemory(
            "full",
            "Writes that add data get the error "
                + (settings.keys.sendsNewerErrorCodes ? "QuotaExceeded" : "SystemError"))
    }

    private var isNearlyFull: Bool { tree.memorySize > preparation.room.sizeMax / 5 * 4 }

    private func logMemory(_ state: String, _ effect: String) {
        let line = repeatedLines.line(
            "memory", from: state, now: now.monotonicMilliseconds,
            "The tree is \(state): it has \(tree.memorySize >> 20) of \(preparation.room.sizeMax >> 20) MiB, and "
                + "\((growth.subtree ?? .root).inLog) grows. \(effect). \(memoryAdvice)"
                + otherMemoryCauses)
        if let line { log(.warning, line) }
    }

    var memoryWarnings: [StandingWarning] {
        guard isNearlyFull else { return [] }
        let isRefusing =
            growth.refusals.time.map { now.monotonicMilliseconds - $0 < 60_000 } ?? false
        let text =
            (isRefusing
                ? "the tree is full: the leader refuses writes that add data"
                : "the tree has over 80 % of the memory that it may use") + otherMemoryCauses
        guard let subtree = growth.subtree else {
            return [StandingWarning(text, isError: isRefusing)]
        }
        return [StandingWarning(about: subtree, "grows, and \(text)", isError: isRefusing)]
    }

    var memorySamples: [MetricSample] {
        let sizeMax = preparation.room.sizeMax
        guard sizeMax != .max else { return [] }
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
