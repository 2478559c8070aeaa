package import AviaryRecords

/// An incomplete end of the log after a crash, which the next start cuts off.
///
/// Its records were never acknowledged. They must be removed: otherwise a later start would find
/// them in a file that is no longer the last one, where they look like damage.
package struct LogRepair: Equatable, Sendable {
    /// The log file.
    package let path: String
    /// The end of the valid part; 0 for a file that is removed completely.
    package let offset: Int64
    /// The reason for the repair.
    package let reason: String
}

/// A step in the log that skips transactions.
///
/// A gap before the newest snapshot is no damage, because a snapshot from the leader leaves one.
package struct LogGap: Equatable, Sendable {
    /// The last transaction before the gap.
    package let after: Zxid
    /// The first transaction after the gap.
    package let before: Zxid

    /// Makes a gap between two transactions.
    package init(after: Zxid, before: Zxid) {
        self.after = after
        self.before = before
    }
}

/// Reads the records of several log files in order, and distinguishes harmless ends from damage.
///
/// The rules for the end of a file are stricter than in Apache ZooKeeper. A file that is followed
/// by others with records must end cleanly, or the next file must continue exactly where it
/// stopped. For the last file with records, and for the files after it, the walk accepts everything
/// that a crash can leave, and lists it in `repairs`.
struct LogWalk: ~Copyable {
    enum Purpose {
        /// The server is starting, and no thread writes to the log.
        case start
        /// The log is being written, so the end of the last file has no meaning.
        case live
    }

    private let fileSystem: any FileSystem
    private let purpose: Purpose
    private let files: [DataFile]
    private var index = 0
    /// The index of the last file with a record.
    private let lastIndex: Int
    private var reader: LogFileReader?
    private var last: Zxid?
    private(set) var repairs: [LogRepair]

    /// The file of the last record that `next` has returned.
    var file: DataFile { files[index] }

    init(
        _ files: [DataFile], in fileSystem: any FileSystem, purpose: Purpose
    ) throws(StorageError) {
        let end = try Self.findEnd(of: files, in: fileSystem, purpose: purpose)
        self.fileSystem = fileSystem
        self.purpose = purpose
        (self.files, self.lastIndex, self.repairs) = end
    }

    /// Drops files from the end that a crash has interrupted while they were created.
    private static func findEnd(
        of files: [DataFile], in fileSystem: any FileSystem, purpose: Purpose
    ) throws(StorageError) -> (files: [DataFile], lastIndex: Int, repairs: [LogRepair]) {
        var files = files
        var repairs: [LogRepair] = []
        var candidate = files.count - 1
        while candidate >= 0 {
            var reader = try LogFileReader(files[candidate], in: fileSystem)
            if reader.header == .unfinished {
                if purpose == .start {
                    repairs.append(
                        LogRepair(
                            path: files[candidate].path, offset: 0,
                            reason: "the file was not completely created"))
                }
                files.remove(at: candidate)
            } else if reader.header == .sound, case .stopped = try reader.next(), candidate > 0 {
                // The file has no record, so the one before it may be the last one with records.
            } else {
                break
            }
            candidate -= 1
        }
        return (files, max(candidate, 0), repairs)
    }

    /// Returns the next record; nil at the end of the log.
    mutating func next() throws(StorageError) -> LogRecord? { try next { _, _ in true } }

    /// Returns the next record that is wanted; nil at the end of the log.
    ///
    /// All records before it are checked.
    mutating func next(
        where isWanted: (Zxid, RawSpan) -> Bool
    ) throws(StorageError) -> LogRecord? {
        while index < files.count {
            var current: LogFileReader
            if let open = reader.take() {
                current = open
            } else {
                current = try open(files[index])
            }
            let outcome = try current.next(where: isWanted)
            last = current.last ?? last
            switch outcome {
            case .record(let record):
                reader = consume current
                return record
            case .stopped(let stop, let offset):
                try judge(&current, stop, at: offset)
                if index == files.count - 1 { return nil }
                index += 1
            }
        }
        return nil
    }

    private func open(_ log: DataFile) throws(StorageError) -> LogFileReader {
        let reader = try LogFileReader(log, in: fileSystem)
        switch reader.header {
        case .sound: return reader
        case .unfinished:
            throw StorageError(
                .damaged, "has no header, and later logs hold transactions", path: log.path,
                offset: 0)
        case .foreign:
            throw StorageError(
                .damaged, "does not start as a transaction log", path: log.path, offset: 0)
        }
    }

    private mutating func judge(
        _ reader: inout LogFileReader, _ stop: LogFileReader.Stop, at offset: Int64
    ) throws(StorageError) {
        if purpose == .live, index >= lastIndex { return }
        // The first record of a file has the zxid in the file's name.
        let previous = last ?? Zxid(files[index].zxid.rawValue &- 1)
        let tail = try LogTail(&reader, stop: stop, at: offset, last: previous)
        if stop.isClean, !tail.hasRemains { return }
        if index >= lastIndex, tail.isHarmlessAtTheEnd(stop) {
            repairs.append(
                LogRepair(path: files[index].path, offset: offset, reason: stop.message))
        } else if index >= lastIndex || !isSuperseded(tail, stop) {
            let later = tail.laterRecord.map { ", and a sound one follows at offset \($0)" } ?? ""
            throw StorageError(
                .damaged, stop.message + later, path: files[index].path, offset: offset)
        }
    }

    /// Returns whether the unreadable end of the present file was written again to the next file.
    private func isSuperseded(_ tail: LogTail, _ stop: LogFileReader.Stop) -> Bool {
        let successor = files[index + 1].zxid
        // Without an earlier record, the unreadable one is the first of its file, and its zxid is
        // in the file's name. Writing it again would create a file with the same name.
        if let last, successor == last.next { return true }
        let epoch = last?.epoch ?? files[index].zxid.epoch
        return tail.isHarmlessAtTheEnd(stop) && successor.epoch > epoch
    }
}
