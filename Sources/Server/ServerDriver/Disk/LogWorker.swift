import AviaryRecords
import Dispatch
import NIOConcurrencyHelpers
import NIOPosix
import Storage

/// Log entries that became durable with the same sync.
struct LogSync: Sendable {
    /// The zxid of the last entry.
    let zxid: Zxid
    let entryCount: Int
    /// The time to write and sync the entries.
    let milliseconds: Int64
    /// The end of the sync, in monotonic milliseconds.
    let finishedAt: Int64
}

/// Appends to the log on its own thread, or on the event loop if that has nothing else to do.
///
/// All entries that arrive during a sync share the next write, the next sync, and one report to the
/// event loop.
///
/// The event loop only encodes records into a buffer, and the thread takes the whole buffer. This
/// is group commit: under high load each record costs less.
///
/// The class is unchecked `Sendable`, because its variables are used behind the lock, as described
/// below.
final class LogWorker: @unchecked Sendable {
    // All variables after the lock are used only while it is held. The exception is `log`: it
    // belongs to the thread while the state is `busy`, and to the event loop while it is `idle`.
    private enum State { case idle, busy }

    /// Wakes the thread; a job of the pool for each sync would cost more than the rest of the hand-over.
    private let alarm = DispatchSemaphore(value: 0)
    private let lock = ConditionLock(value: State.idle)
    private var isClosed = false
    /// The most bytes that wait for the thread; only the event loop uses this.
    var queueSizeMax: Int
    private var log: TransactionLog
    private var waiting = LogBatch()
    private var writing = LogBatch()
    /// A roll that the thread has yet to begin; it leaves the group when the old file is closed.
    private var nextRoll: DispatchGroup?
    /// The last roll that was asked for; only the event loop uses this.
    private(set) var lastRoll = DispatchGroup()
    /// Whether the thread must extend the file.
    private var shouldExtend = false
    /// The value that the lock will get at the next unlock.
    ///
    /// Asking the lock for its value would acquire it.
    private var isBusy = false
    private var failure: StorageError?
    /// Increases with every flush.
    ///
    /// Reports from an earlier generation are obsolete.
    private(set) var generation = 0
    /// Whether entries wait for `writeHere` or `release`.
    ///
    /// Only the event loop uses this.
    private var isHeld = false
    private let report: @Sendable (Int, Result<LogSync, StorageError>) -> Void

    /// Creates a worker that writes to `log`.
    ///
    /// `report` is called on the worker's thread, with the generation of the entries.
    init(
        _ log: consuming TransactionLog, pool: NIOThreadPool, queueSizeMax: Int = .max,
        report: @escaping @Sendable (Int, Result<LogSync, StorageError>) -> Void
    ) {
        self.log = log
        self.queueSizeMax = queueSizeMax
        self.report = report
        pool.submit { [self] _ in
            repeat { alarm.wait() } while drain()
        }
    }

    /// Writes what is queued, and gives the thread back to its pool; later entries are written by the caller.
    func close() {
        lock.lock(whenValue: .idle)
        isClosed = true
        isBusy = true
        lock.unlock(withValue: .busy)
        alarm.signal()
    }

    /// Queues entries.
    ///
    /// If `isHeld` is true and the thread is idle, they wait for `writeHere` or `release`.
    func append(_ entries: [LogEntry], isHeld: Bool = false) {
        lock.lock()
        for entry in entries {
            if waiting.byteCount > queueSizeMax {
                // The other disks can be a quorum, so nothing else slows the writers down for this one.
                start()
                lock.lock(whenValue: .idle)
            }
            waiting.append(entry)
        }
        guard isHeld, !isBusy else { return start() }
        self.isHeld = true
        lock.unlock(withValue: .idle)
    }

    /// Writes the entries that `append` has held, and returns the result; nil if there are none.
    func writeHere() -> Result<LogSync, StorageError>? {
        guard isHeld else { return nil }
        isHeld = false
        lock.lock()
        guard failure == nil else {
            lock.unlock(withValue: .idle)
            return nil
        }
        do throws(StorageError) {
            let sync = try commit(&waiting)
            shouldExtend = log.needsSpace
            if shouldExtend { start() } else { lock.unlock(withValue: .idle) }
            return sync.map { .success($0) }
        } catch {
            failure = error
            lock.unlock(withValue: .idle)
            return .failure(error)
        }
    }

    /// Lets the thread write the entries that `append` has held.
    func release() {
        guard isHeld else { return }
        lock.lock()
        start()
    }

    /// Starts a new file with the next entry.
    func roll() {
        lock.lock()
        if nextRoll == nil {
            lastRoll = DispatchGroup()
            lastRoll.enter()
            nextRoll = lastRoll
        }
        start()
    }

    /// Wakes the thread if it sleeps, and releases the lock.
    ///
    /// The caller must hold the lock.
    private func start() {
        isHeld = false
        let wasBusy = isBusy
        let hasThread = !isClosed
        isBusy = true
        lock.unlock(withValue: .busy)
        guard !wasBusy else { return }
        if hasThread { alarm.signal() } else { _ = drain() }
    }

    /// Writes until nothing waits; returns whether the thread goes on.
    private func drain() -> Bool {
        while true {
            lock.lock()
            let roll = nextRoll.take()
            defer { roll?.leave() }
            guard failure == nil, roll != nil || shouldExtend || !waiting.isEmpty else {
                isBusy = false
                defer { lock.unlock(withValue: .idle) }
                return !isClosed
            }
            swap(&waiting, &writing)
            let generation = generation
            shouldExtend = false
            lock.unlock(withValue: .busy)
            write(generation, rolls: roll != nil)
        }
    }

    private func write(_ generation: Int, rolls: Bool) {
        do throws(StorageError) {
            if let sync = try commit(&writing) { report(generation, .success(sync)) }
            if rolls { try log.roll() }
            try log.prepareAhead()
        } catch {
            lock.lock()
            failure = error
            lock.unlock(withValue: .busy)
            report(generation, .failure(error))
        }
    }

    /// Makes the entries of a batch durable; returns nil if there are none.
    private func commit(_ batch: inout LogBatch) throws(StorageError) -> LogSync? {
        guard !batch.isEmpty, let last = batch.lastZxid else { return nil }
        let count = batch.recordCount
        let start = Clock.now().monotonicMilliseconds
        try log.commit(&batch)
        let end = Clock.now().monotonicMilliseconds
        return LogSync(
            zxid: last, entryCount: count, milliseconds: end - start, finishedAt: end)
    }

    /// Waits until everything queued is durable.
    func flush() throws(StorageError) {
        release()
        lock.lock(whenValue: .idle)
        let failure = failure
        generation += 1
        lock.unlock()
        if let failure { throw failure }
    }

    /// Writes all further entries to another log.
    ///
    /// Nothing may be queued.
    func replace(by other: consuming TransactionLog) { log = other }

    /// Closes the open file, so that files can be truncated or removed.
    ///
    /// Nothing may be queued.
    func reset() throws(StorageError) {
        try flush()
        log.reset()
    }
}
