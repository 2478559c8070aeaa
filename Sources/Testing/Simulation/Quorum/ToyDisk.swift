import AviaryRecords
import Quorum

/// A simplified disk.
///
/// A crash can remove unsynced entries from the end of the log.
struct ToyDisk {
    private(set) var acceptedEpoch = Epoch.zero
    private(set) var currentEpoch = Epoch.zero
    /// The epoch before the current one.
    private(set) var formerEpoch = Epoch.zero
    /// The epoch with which the ensemble was recovered; zero if it never was.
    var firstEpoch = Epoch.zero
    var founding = Founding.unknown
    var memberLists: [UInt8] = []
    /// Durable snapshots, in the order of their zxids.
    private(set) var snapshots: [(zxid: Zxid, tree: ToyTree)] = []
    /// Durable entries of the log.
    private(set) var log: [Proposal] = []
    /// Entries that were appended to the log but are not durable.
    private(set) var unsynced: [Proposal] = []
    /// A counter that changes when syncs in progress become invalid.
    private(set) var generation = 0

    init() {}

    /// A disk with the snapshot of an empty database, like that of every server that has run
    /// before.
    static var begun: ToyDisk {
        var disk = ToyDisk()
        disk.save(ToyTree(), at: .zero)
        return disk
    }

    /// Whether the disk contains any data.
    var hasDatabase: Bool { !snapshots.isEmpty || !log.isEmpty }

    /// Returns whether a transaction would survive a crash.
    func holds(_ zxid: Zxid) -> Bool {
        // Search backwards, because most calls ask for new transactions.
        snapshots.contains { $0.tree.last >= zxid }
            || log.reversed().contains { $0.zxid == zxid }
    }

    /// The state of the disk for the packet checker.
    var checked: PacketChecker.Disk {
        PacketChecker.Disk(
            acceptedEpoch: acceptedEpoch, currentEpoch: currentEpoch, formerEpoch: formerEpoch,
            last: max(log.last?.zxid ?? .none, snapshots.last?.zxid ?? .none))
    }

    /// Returns the data that a server reads when it starts.
    ///
    /// A crash during the change to a new epoch can leave history that is newer than the current
    /// epoch. The server then adopts the epoch of the history, as `EpochFiles` does. Otherwise a
    /// server that had lost its disk would vote with a complete history as if it were the oldest
    /// one.
    mutating func recover(recentMax: Int) -> (tree: ToyTree, history: QuorumHistory) {
        let (tree, replayed) = replay()
        let last = replayed.last?.zxid ?? snapshots.last?.zxid ?? .none
        if last.epoch <= acceptedEpoch { currentEpoch = max(currentEpoch, last.epoch) }
        var history = QuorumHistory(
            lastLogged: last, committedLog: Array(replayed.suffix(recentMax)),
            acceptedEpoch: acceptedEpoch, currentEpoch: currentEpoch)
        (history.firstEpoch, history.memberLists) = (firstEpoch, memberLists)
        return (tree, history)
    }

    /// Applies the durable entries to the newest snapshot.
    ///
    /// Returns the tree and the entries that the snapshot does not contain.
    func replay() -> (tree: ToyTree, entries: [Proposal]) {
        var tree = ToyTree()
        if let newest = snapshots.last { tree = newest.tree }
        let start = snapshots.last?.zxid ?? .zero
        var replayed: [Proposal] = []
        for entry in log where entry.zxid > start {
            tree.apply(entry)
            replayed.append(entry)
        }
        return (tree, replayed)
    }

    mutating func persistAccepted(_ epoch: Epoch) { acceptedEpoch = epoch }
    mutating func persistCurrent(_ epoch: Epoch) {
        formerEpoch = currentEpoch
        currentEpoch = epoch
    }

    mutating func append(_ proposals: [Proposal]) { unsynced += proposals }

    /// Makes the first `count` appended entries durable, and returns the zxid of the last one.
    mutating func synced(_ count: Int) -> Zxid? {
        let durable = unsynced.prefix(count)
        log += durable
        unsynced.removeFirst(durable.count)
        return durable.last?.zxid
    }

    mutating func flush() {
        generation += 1
        log += unsynced
        unsynced = []
    }

    mutating func save(_ tree: ToyTree, at zxid: Zxid) {
        snapshots.removeAll { $0.zxid == zxid }
        snapshots.append((zxid, tree))
        snapshots.sort { $0.zxid < $1.zxid }
        if snapshots.count > 3 { snapshots.removeFirst() }
    }

    /// Returns the durable entries after `start` up to `end`; nil if some of them are missing.
    func entries(after start: Zxid, through end: Zxid) -> [Proposal]? {
        guard let first = log.firstIndex(where: { $0.zxid > start }), first > 0,
            log[first - 1].zxid == start || start.isEpochStart,
            let last = log.lastIndex(where: { $0.zxid == end })
        else { return nil }
        guard first <= last else { return nil }
        for place in first...last where place > first || log[first - 1].zxid >= start {
            guard follows(log[place].zxid, log[place - 1].zxid) else { return nil }
        }
        return Array(log[first...last])
    }

    /// Returns whether no transaction is missing between two entries of the log.
    ///
    /// A snapshot may contain transactions that the log does not have.
    private func follows(_ zxid: Zxid, _ previous: Zxid) -> Bool {
        if zxid == previous.next { return true }
        return zxid.epoch > previous.epoch && zxid.counter == 1
            && !snapshots.contains { $0.zxid > previous && $0.zxid < zxid }
    }

    /// Removes everything before the newest snapshot.
    mutating func purge() {
        guard let newest = snapshots.last else { return }
        snapshots.removeFirst(snapshots.count - 1)
        log.removeAll { $0.zxid <= newest.zxid }
    }

    /// Saves a snapshot of the leader, and removes the log and all later snapshots.
    mutating func replace(with tree: ToyTree, at zxid: Zxid) {
        flush()
        log = []
        snapshots.removeAll { $0.zxid > zxid }
        save(tree, at: zxid)
    }

    /// Removes all transactions after `zxid`.
    ///
    /// Returns false and changes nothing if the disk does not have the history up to `zxid`.
    mutating func truncate(to zxid: Zxid) -> Bool {
        flush()
        guard let base = snapshots.last(where: { $0.zxid <= zxid }),
            base.zxid == zxid || log.contains(where: { $0.zxid == zxid })
        else { return false }
        log.removeAll { $0.zxid > zxid }
        snapshots.removeAll { $0.zxid > zxid }
        return true
    }

    /// Simulates a power failure.
    ///
    /// The first `kept` unsynced entries have reached the disk.
    mutating func crash(kept: Int) {
        generation += 1
        log += unsynced.prefix(kept)
        unsynced = []
    }

    /// Replaces the disk by an empty one.
    mutating func wipe() {
        let generation = generation + 1
        self = ToyDisk()
        self.generation = generation
    }
}
