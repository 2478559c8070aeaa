package import AviaryRecords

/// A part of the log on disk, read piece by piece for a learner that lacks more than memory holds.
///
/// The whole part is checked before the first piece is returned, because a learner that has got a
/// beginning can no longer get a snapshot. The log may be written meanwhile, as long as the end of
/// the part is durable. Only one piece is in memory at a time.
package struct LogRange: ~Copyable {
    /// The reasons why the part cannot be read.
    ///
    /// The learner then needs a snapshot.
    package enum Refusal: Error, Equatable, Sendable {
        /// The log does not hold the learner's last transaction.
        case startMissing
        /// Transactions are missing after this one.
        case gap(after: Zxid)
        /// The log ends before the requested end.
        case endMissing
        /// The part is larger than allowed.
        case tooLarge
        /// The caller no longer needs the part.
        case cancelled
        /// A file cannot be read, or was purged meanwhile.
        case unreadable(StorageError)
    }

    /// The size of one piece, in bytes.
    package static let pieceSize = 256 << 10

    private let end: Zxid
    /// The last returned transaction; before the first, the last that the learner has.
    private var position: Zxid
    private var walk: LogWalk

    /// Finds the transactions after `start` up to and including `end`; throws if the log lacks any.
    ///
    /// `bytesMax` limits the size of all entries together. `isCancelled` is called before every
    /// record, because checking a long part takes time.
    package init(
        after start: Zxid, through end: Zxid, bytesMax: Int64, in directories: DataDirectories,
        of fileSystem: any FileSystem, isCancelled: () -> Bool = { false }
    ) throws(Refusal) {
        let found: (files: [DataFile], stretch: Stretch)
        do throws(StorageError) {
            found = try Self.look(
                Stretch(start: start, end: end, bytesMax: bytesMax), in: directories,
                of: fileSystem, isCancelled: isCancelled)
        } catch {
            throw .unreadable(error)
        }
        if let refusal = found.stretch.refusal { throw refusal }
        guard let last = found.stretch.last, last >= start else { throw .startMissing }
        guard last == end else { throw .endMissing }
        self.walk = try Self.walk(found.files, fileSystem)
        self.end = end
        self.position = start
    }

    private static func look(
        _ wanted: Stretch, in directories: DataDirectories, of fileSystem: any FileSystem,
        isCancelled: () -> Bool
    ) throws(StorageError) -> ([DataFile], Stretch) {
        var stretch = wanted
        let logs = try DataFile.list(.log, in: directories.logs, of: fileSystem)
        let files = DataFile.holding(from: stretch.start, of: logs)
        stretch.known =
            try DataFile.list(.snapshot, in: directories.snapshots, of: fileSystem).map(\.zxid)
            + KnownZxids(beside: directories.snapshots, in: fileSystem).read()
        var walk = try LogWalk(files, in: fileSystem, purpose: .live)
        while stretch.wantsMore, let record = try walk.next() {
            if isCancelled() { stretch.refusal = .cancelled } else { stretch.take(record) }
        }
        return (files, stretch)
    }

    private static func walk(
        _ files: [DataFile], _ fileSystem: any FileSystem
    ) throws(Refusal) -> LogWalk {
        do throws(StorageError) {
            return try LogWalk(files, in: fileSystem, purpose: .live)
        } catch {
            throw .unreadable(error)
        }
    }

    /// Returns the next transactions: as many as fit into `bytesMax` bytes, but at least one.
    package mutating func next(bytesMax: Int) throws(Refusal) -> [LogEntry] {
        var entries: [LogEntry] = []
        var bytes = 0
        while position < end, bytes < bytesMax {
            let record: LogRecord?
            do throws(StorageError) {
                record = try walk.next()
            } catch {
                throw .unreadable(error)
            }
            guard let record else { throw .endMissing }
            if record.zxid <= position { continue }
            position = record.zxid
            bytes += record.entry.count
            entries.append(LogEntry(zxid: record.zxid, bytes: record.entry))
        }
        return entries
    }

    /// Whether all transactions were returned.
    package var isComplete: Bool { position >= end }

    /// The result of the check so far.
    private struct Stretch {
        let start: Zxid
        let end: Zxid
        let bytesMax: Int64
        /// The zxids in the names of the snapshots, and the `KnownZxids`.
        var known: [Zxid] = []
        var last: Zxid?
        var bytes: Int64 = 0
        var refusal: Refusal?

        init(start: Zxid, end: Zxid, bytesMax: Int64) {
            self.start = start
            self.end = end
            self.bytesMax = bytesMax
        }

        var wantsMore: Bool {
            guard refusal == nil, let last else { return refusal == nil }
            return last < end
        }

        mutating func take(_ record: LogRecord) {
            let zxid = record.zxid
            defer { last = zxid }
            guard zxid > start else { return }
            // A learner without a record of its position may be at the start of an epoch.
            guard let last, last == start || start.isEpochStart || last > start else {
                refusal = .startMissing
                return
            }
            // A log may hold a transaction twice.
            if zxid == last { return }
            guard isNext(zxid, last) else {
                refusal = .gap(after: last)
                return
            }
            bytes += Int64(record.entry.count)
            if bytes > bytesMax { refusal = .tooLarge }
        }

        /// Returns whether no transaction is missing between the two.
        ///
        /// If the last transactions of an earlier epoch are missing, the numbers show no gap. But
        /// if they came with a leader's snapshot, the name of that snapshot shows it. If their log
        /// was deleted, the known zxids do.
        private func isNext(_ zxid: Zxid, _ last: Zxid) -> Bool {
            if zxid == last.next { return true }
            guard zxid.epoch > last.epoch, zxid.counter == 1 else { return false }
            return !known.contains { $0 > last && $0 < zxid && !$0.isEpochStart }
        }
    }
}

extension LogRange.Refusal: CustomStringConvertible {
    /// The reason as a clause, for a message about the log.
    package var description: String {
        switch self {
        case .startMissing: "it does not hold the learner's last transaction"
        case .gap(let zxid): "it has a gap after \(zxid)"
        case .endMissing: "it ends too early"
        case .tooLarge: "a snapshot is cheaper than the part that is needed"
        case .cancelled: "it is no longer needed"
        case .unreadable(let error): "\(error)"
        }
    }
}
