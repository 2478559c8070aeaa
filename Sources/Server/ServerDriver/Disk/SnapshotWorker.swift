import AviaryRecords
import Dispatch
import NIOConcurrencyHelpers
import NIOPosix
import Storage

/// Writes snapshots in the background, one piece at a time.
///
/// Its thread also purges old snapshots.
///
/// The class is unchecked `Sendable`, because its variables are used only on the pool's single
/// thread, or after `settle`. The pool itself can be used on every thread.
final class SnapshotWorker: @unchecked Sendable {
    private let pool: NIOThreadPool
    private var directories: DataDirectories
    private let fileSystem: any FileSystem
    private let compression: SnapshotCompression?
    private var writer: SnapshotFileWriter?
    private let written: @Sendable (StorageError?) -> Void

    /// Creates a worker that calls `written` after each piece, on its own thread.
    init(
        _ directories: DataDirectories, in fileSystem: any FileSystem,
        compression: SnapshotCompression?, pool: NIOThreadPool,
        written: @escaping @Sendable (StorageError?) -> Void
    ) {
        self.directories = directories
        self.fileSystem = fileSystem
        self.compression = compression
        self.pool = pool
        self.written = written
    }

    private func run(_ step: @escaping @Sendable () throws(StorageError) -> Void) {
        pool.submit { [self] _ in
            do throws(StorageError) {
                try step()
                written(nil)
            } catch {
                discard()
                written(error)
            }
        }
    }

    /// Writes all further snapshots to other directories.
    func move(to place: DataDirectories) {
        pool.submit { [self] _ in directories = place }
    }

    func begin(_ zxid: Zxid, _ parts: [[UInt8]], marks: [UInt8]?) {
        pool.submit { [self] _ in
            discard()
            do throws(StorageError) {
                if let marks {
                    try EpochMarksFile(directories, in: fileSystem)
                        .write(.init(snapshot: zxid, marks: marks))
                }
                writer = try SnapshotFileWriter(
                    zxid, in: directories.snapshots, of: fileSystem, compression: compression)
                for part in parts { try writer?.append(part) }
            } catch {
                discard()
                written(error)
            }
        }
    }

    func append(_ chunk: [UInt8]) {
        run { () throws(StorageError) in try self.writer?.append(chunk) }
    }

    func finish(_ trailer: SnapshotTrailer, after roll: DispatchGroup) {
        run { () throws(StorageError) in
            // Until the end of the old log is in `KnownZxids`, this snapshot would hide its loss.
            roll.wait()
            guard let whole = self.writer.take() else { return }
            _ = try whole.finish(trailer)
        }
    }

    /// Writes a whole snapshot and waits for it; the caller makes the next slices while the thread writes.
    func write(
        _ zxid: Zxid, _ body: some Sequence<[UInt8]>, _ trailer: SnapshotTrailer,
        in place: DataDirectories
    ) throws(StorageError) -> DataFile {
        settle()
        discard()
        writer = try SnapshotFileWriter(
            zxid, in: place.snapshots, of: fileSystem, compression: compression)
        let room = DispatchSemaphore(value: 16)
        let failure = NIOLockedValueBox<StorageError?>(nil)
        for slice in body {
            room.wait()
            pool.submit { [self] _ in
                do throws(StorageError) { try writer?.append(slice) } catch {
                    discard()
                    failure.withLockedValue { $0 = error }
                }
                room.signal()
            }
        }
        settle()
        if let error = failure.withLockedValue({ $0 }) { throw error }
        guard let whole = writer.take() else {
            preconditionFailure("only a failure ends the writer")
        }
        return try whole.finish(trailer)
    }

    func mark(committed zxid: Zxid) {
        pool.submit { [self] _ in CommitMark(directories, in: fileSystem).write(zxid) }
    }

    func abandon() {
        pool.submit { [self] _ in discard() }
    }

    /// Waits until everything queued is done.
    ///
    /// This is needed before other code reads, truncates or removes files. Otherwise a snapshot
    /// could get its final name, or a purge could run, in the middle of that: deleted data could
    /// come back, or needed data could be lost.
    func settle() {
        let isDone = ConditionLock(value: false)
        pool.submit { _ in
            isDone.lock()
            isDone.unlock(withValue: true)
        }
        isDone.lock(whenValue: true)
        isDone.unlock()
    }

    private func discard() {
        if let unfinished = writer.take() { unfinished.abandon() }
    }

    /// Removes old snapshots and logs, then reports the number of files or the error.
    func purge(keeping count: Int, done: @escaping @Sendable (Result<Int, StorageError>) -> Void) {
        pool.submit { [self] _ in
            do throws(StorageError) {
                done(.success(try Purge.run(directories, keeping: count, in: fileSystem).count))
            } catch {
                done(.failure(error))
            }
        }
    }
}
