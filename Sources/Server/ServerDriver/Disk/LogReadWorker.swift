import AviaryRecords
import NIOConcurrencyHelpers
import NIOPosix
import Quorum
import Storage

/// Reads parts of the log for learners.
///
/// It uses the thread that writes snapshots, so neither the event loop nor the log's own thread
/// waits for it.
///
/// At most one piece of each part is in memory: the next piece is read on request. The class is
/// unchecked `Sendable`, because its variables are used only on the pool's thread or behind a lock.
final class LogReadWorker: @unchecked Sendable {
    /// The result of a request.
    enum Outcome: Sendable {
        case piece([LogEntry], isLast: Bool)
        case refused(LogRange.Refusal)
    }

    /// An open part of the log.
    ///
    /// The class is needed because a dictionary cannot contain a `LogRange`.
    private final class Reading {
        var range: LogRange?
    }

    private let pool: NIOThreadPool
    private let directories: DataDirectories
    private let fileSystem: any FileSystem
    private let report: @Sendable (LinkID, Outcome) -> Void
    /// The open parts.
    ///
    /// Only the pool's thread uses them.
    private var readings: [LinkID: Reading] = [:]
    /// The links that still need data.
    ///
    /// Both threads use this set.
    private let wanted = NIOLockedValueBox<Set<LinkID>>([])

    /// Creates a worker.
    ///
    /// It calls `report` on its own thread.
    init(
        _ directories: DataDirectories, in fileSystem: any FileSystem, pool: NIOThreadPool,
        report: @escaping @Sendable (LinkID, Outcome) -> Void
    ) {
        self.directories = directories
        self.fileSystem = fileSystem
        self.pool = pool
        self.report = report
    }

    /// Opens a part of the log for the link, in place of an earlier one, and reads its first piece.
    func begin(_ link: LinkID, after start: Zxid, through end: Zxid, bytesMax: Int64) {
        wanted.withLockedValue { _ = $0.insert(link) }
        pool.submit { [self] _ in
            let reading = Reading()
            do throws(LogRange.Refusal) {
                reading.range = try LogRange(
                    after: start, through: end, bytesMax: bytesMax, in: directories,
                    of: fileSystem, isCancelled: { !isWanted(link) })
            } catch {
                return finish(link, .refused(error))
            }
            readings[link] = reading
            read(link)
        }
    }

    /// Reads the next piece.
    func next(_ link: LinkID) {
        pool.submit { [self] _ in read(link) }
    }

    /// Closes the part of the log that the link reads.
    func stop(_ link: LinkID) {
        wanted.withLockedValue { _ = $0.remove(link) }
        pool.submit { [self] _ in readings[link] = nil }
    }

    /// Cancels all requests, because the process is about to end.
    func stopAll() { wanted.withLockedValue { $0.removeAll() } }

    private func isWanted(_ link: LinkID) -> Bool {
        wanted.withLockedValue { $0.contains(link) }
    }

    private func read(_ link: LinkID) {
        guard let reading = readings[link], isWanted(link) else { return }
        do throws(LogRange.Refusal) {
            let entries = try reading.range?.next(bytesMax: LogRange.pieceSize) ?? []
            let isLast = reading.range?.isComplete ?? true
            if isLast {
                finish(link, .piece(entries, isLast: true))
            } else {
                report(link, .piece(entries, isLast: false))
            }
        } catch {
            finish(link, .refused(error))
        }
    }

    private func finish(_ link: LinkID, _ outcome: Outcome) {
        readings[link] = nil
        wanted.withLockedValue { _ = $0.remove(link) }
        report(link, outcome)
    }
}
