import NIOCore
import NIOPosix
import Storage

/// Writes down where clients come from, on a thread and some records at a time.
///
/// Nothing waits for these records. If clients come faster than the disk takes them, some are left
/// out, and the file says how many.
///
/// The class is unchecked `Sendable`, because `file` and the variables after it are used only on
/// the pool's single thread, and those before it only on the event loop.
final class ClientRecorder: @unchecked Sendable {
    /// How long records wait for others.
    private static let delay = TimeAmount.milliseconds(500)
    /// The most bytes of waiting records.
    private static let waitingSizeMax = 4 << 20

    private let loop: any EventLoop
    private let pool: NIOThreadPool
    private let serverLog: ServerLog
    private var waiting: [ClientRecord] = []
    private var waitingSize = 0
    private var missingCount = 0
    /// Whether a write is planned or in progress.
    private var isWriting = false
    private var file: ClientRecordFile
    private var hasFailed = false
    /// All records that were left out, and when the log last said so, in monotonic milliseconds.
    private var lostCount = 0
    private var saidAt = -60_000 as Int64

    /// Creates a recorder that writes to `file` on the thread of `pool`.
    init(
        _ file: ClientRecordFile, loop: any EventLoop, pool: NIOThreadPool, serverLog: ServerLog
    ) {
        self.file = file
        self.loop = loop
        self.pool = pool
        self.serverLog = serverLog
    }

    /// Keeps a record until the next write.
    func take(_ record: ClientRecord) {
        loop.assertInEventLoop()
        let size = record.size
        if waitingSize + size <= ClientRecorder.waitingSizeMax {
            waiting.append(record)
            waitingSize += size
        } else {
            missingCount += 1
        }
        plan()
    }

    private func plan() {
        guard !isWriting else { return }
        isWriting = true
        loop.scheduleTask(in: ClientRecorder.delay) { [self] in write() }
    }

    /// Writes all waiting records without a delay.
    func write() {
        guard !waiting.isEmpty || missingCount > 0 else {
            isWriting = false
            return
        }
        let (records, missingCount) = (waiting, missingCount)
        waiting = []
        waitingSize = 0
        self.missingCount = 0
        pool.submit { [self] _ in
            append(records, missingCount)
            loop.execute { [self] in
                isWriting = false
                if !waiting.isEmpty || self.missingCount > 0 { plan() }
            }
        }
    }

    private func append(_ records: [ClientRecord], _ missingCount: Int) {
        do throws(StorageError) {
            try file.append(records, missingCount: missingCount)
            hasFailed = false
        } catch {
            // The next write tries again. One line is enough for a disk that stays full.
            if !hasFailed {
                serverLog.write(
                    .warning,
                    "the history of a znode will not show the addresses of clients: "
                        + "\(error.path) \(error.message)")
            }
            hasFailed = true
        }
        lostCount += missingCount
        let now = Clock.now().monotonicMilliseconds
        guard missingCount > 0, now >= saidAt + 60_000 else { return }
        saidAt = now
        serverLog.write(
            .warning,
            "too many clients come at once: the history of a znode will not show the addresses of "
                + "\(lostCount) connections")
    }
}
