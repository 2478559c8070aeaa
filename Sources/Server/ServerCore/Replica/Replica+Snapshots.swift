import AviaryJute
import AviaryMutants
import AviaryRecords
import Configuration
import Quorum
import Storage
import Tree

// Snapshots in the background. After a number of transactions the tree is written out in slices,
// between requests, and another thread writes the slices to disk. A slice is made only when the one
// before is on disk, so a slow disk never fills the memory.

/// The time of the next snapshot, and the progress of the current one.
struct SnapshotProgress {
    private var schedule: SnapshotSchedule
    private var random: SeededGenerator
    fileprivate var cursor: SnapshotCursor?
    /// Whether the disk has written the last slice.
    fileprivate var isReady = false
    /// Whether a snapshot became due during a transfer to a learner.
    fileprivate var isPostponed = false
    /// The start of the current snapshot, in monotonic milliseconds.
    fileprivate var startedAt: Int64 = 0
    /// The bytes that the log has taken since the last slice.
    fileprivate var loggedSize = 0
    var restartRecords = RestartRecords()

    init(settings: ReplicaSettings, seed: UInt64) {
        self.random = SeededGenerator(seed: seed)
        self.schedule = SnapshotSchedule(
            recordCountMax: settings.keys.snapshotTransactionCount,
            logSizeMax: settings.keys.snapshotLogSizeMax, using: &random)
    }

    mutating func adopt(_ settings: ReplicaSettings) {
        schedule = SnapshotProgress(settings: settings, seed: random.next()).schedule
    }

    /// Counts log entries.
    ///
    /// Returns true when a snapshot is due.
    mutating func logged(_ entries: [LogEntry]) -> Bool {
        let size = entries.reduce(0) { $0 + Int64($1.bytes.count) + 13 }
        if cursor != nil { loggedSize += Int(size) }
        schedule.logged(recordCount: entries.count, byteCount: size)
        guard schedule.isDue else { return false }
        schedule.restart(using: &random)
        return true
    }
}

extension Replica {
    /// About so many bytes of a snapshot are made between two requests.
    package static let sliceBytes = 256 << 10

    /// Appends entries to the log, and starts a snapshot when one is due.
    func appendToLog(_ entries: [LogEntry]) {
        disk.append(entries)
        metrics.add(.syncProcessorRequestQueued, entries.count)
        if snapshots.logged(entries) { beginSnapshot() }
    }

    /// Starts a snapshot, unless one is being written.
    func beginSnapshot() {
        disk.rollLog()
        guard snapshots.cursor == nil else { return }
        snapshots.isPostponed = isTransferring
        // A snapshot for an administrator goes to the disk, too.
        guard !snapshots.isPostponed, !tree.isFrozen || !transfers.isEmpty else { return }
        let cursor = tree.startSnapshot()
        var header = JuteWriter(capacity: 1024)
        header.writeSnapshotSessions(sessions.sorted)
        cursor.writeACLTable(to: &header)
        log(.info, "Snapshotting: \(cursor.start)")
        let name = Mutant.snapshotNamedAhead.isOn ? peer?.lastLogged : cursor.start
        disk.beginSnapshot(name ?? cursor.start, [header.copyBytes()], marks: peer?.marks.bytes)
        snapshots.cursor = cursor
        snapshots.restartRecords.beganSnapshot(of: tree)
        snapshots.isReady = true
        snapshots.startedAt = now.monotonicMilliseconds
    }

    /// The approximate size of the next snapshot, in bytes.
    package var snapshotSize: Int64 { database.snapshotSize }

    /// Begins a snapshot for the driver, if this server is up to date.
    package func snapshotWanted(_ now: Moment) {
        self.now = now
        // The files of an observer without a log can have another history than its tree.
        if hasService, peer?.keepsLog != false { beginSnapshot() }
        settle()
    }

    /// Begins a snapshot so that a purge or a restart frees room, unless one is under way.
    package func makeRoom(_ now: Moment) {
        if snapshots.cursor == nil, !snapshots.isPostponed { snapshotWanted(now) }
    }

    /// Handles the end of a slice: the disk is ready for the next one.
    package func snapshotChunkWritten(_ now: Moment) {
        self.now = now
        snapshots.isReady = true
        settle()
    }

    /// Handles a snapshot that could not be written.
    ///
    /// No data is lost, because the log has everything.
    package func snapshotFailed(_ reason: String, _ now: Moment) {
        self.now = now
        snapshots.cursor = nil
        metrics.add(.snapshotErrorCount)
        log(.error, "The snapshot was not written: \(reason)")
        settle()
    }

    func continueSnapshot() {
        // Slices of two kinds in turn would leave the driver no time to read its sockets.
        guard transfers.isEmpty || !isTransferring else { return }
        if snapshots.isPostponed, hasService, !isReadOnly { beginSnapshot() }
        guard snapshots.isReady, let cursor = snapshots.cursor else { return }
        snapshots.isReady = false
        // Enough for most trees; the buffer grows for others.
        var slice = JuteWriter(capacity: 16 << 10)
        // No log can be purged before the end, so the snapshot keeps up with the log.
        let extra = min(exchange(&snapshots.loggedSize, with: 0), 4 * Replica.sliceBytes)
        switch cursor.next(limitBytes: Replica.sliceBytes + extra, into: &slice) {
        case .more: disk.writeSnapshot(slice.copyBytes())
        case .complete:
            slice.writeSnapshotEnd()
            disk.writeSnapshot(slice.copyBytes())
            disk.finishSnapshot(database.snapshotTrailer)
            snapshots.cursor = nil
            database.saved(cursor.start, now)
            metrics.record(.snapshottime, now.monotonicMilliseconds - snapshots.startedAt)
        case .abandoned: abandonSnapshot()
        }
    }

    func abandonSnapshot() {
        guard snapshots.cursor != nil else { return }
        snapshots.cursor = nil
        disk.abandonSnapshot()
    }
}
