internal import AviaryJute
package import AviaryRecords

/// Reads a log that a server is writing, and goes on where the last look has ended.
package struct LogFollower: Sendable {
    /// Why a look at a file has ended.
    private enum Ending {
        case enough
        case clean
        /// At damage, at what a crash has left, or at a record that the server is writing.
        case unreadable
    }

    /// While a record stays unreadable, the follower checks the whole file once in this many looks.
    ///
    /// It does not check at the first look, because the server may still be writing that record.
    private static let stallsPerCheck = 40

    private let directory: String
    private let fileSystem: any FileSystem
    /// The last transaction that was returned; before the first, the one after which it begins.
    package private(set) var last: Zxid
    private var file: DataFile?
    private var offset: Int64 = 0
    /// How many looks in a row have found only an unreadable record.
    private var stalls = 0

    /// Begins after a transaction.
    package init(after last: Zxid, in directory: String, of fileSystem: any FileSystem) {
        self.last = last
        self.directory = directory
        self.fileSystem = fileSystem
    }

    /// Returns the next transactions, with about `bytesMax` bytes at most; none if the log ends.
    ///
    /// - Throws: also if transactions are missing or damaged, after all before them were returned.
    package mutating func next(bytesMax: Int) throws(StorageError) -> [LogEntry] {
        var entries: [LogEntry] = []
        var size = 0
        while size < bytesMax {
            let logs = try DataFile.list(.log, in: directory, of: fileSystem)
            guard let present = file ?? DataFile.holding(from: last.next, of: logs).first else {
                return entries
            }
            file = present
            // The server ends a file before it begins the next one. So a file with a successor is
            // complete when it is read.
            let next = logs.first { $0.zxid > present.zxid }
            let ending = try read(present, into: &entries, &size, bytesMax)
            // What lies before damage is sound. The next call comes to the damage again.
            guard ending != .enough, entries.isEmpty || next?.zxid == last.next else {
                stalls = 0
                return entries
            }
            guard let next else {
                stalls = ending == .unreadable ? stalls + 1 : 0
                if stalls % LogFollower.stallsPerCheck == 2 { try check(present) }
                return entries
            }
            if next.zxid > last.next {
                guard next.zxid.epoch > last.epoch, next.zxid.counter <= 1 else {
                    throw StorageError(
                        .damaged, "ends after \(last), and \(next.name) comes next",
                        path: present.path, offset: offset)
                }
                // The numbers of a new epoch do not show whether the former one has ended here.
                try check(present)
            }
            (file, offset, stalls) = (next, 0, 0)
        }
        return entries
    }

    /// Reads from where the last look has ended.
    private mutating func read(
        _ log: DataFile, into entries: inout [LogEntry], _ size: inout Int, _ bytesMax: Int
    ) throws(StorageError) -> Ending {
        var reader = try LogFileReader(log, in: fileSystem)
        guard reader.header == .sound else {
            return reader.header == .foreign ? .unreadable : .clean
        }
        offset = max(offset, Int64(LogFormat.headerSize))
        while size < bytesMax {
            switch try reader.record(at: offset) {
            case .stopped(let stop, _): return stop.isClean ? .clean : .unreadable
            case .record(let record):
                offset = record.end
                guard record.zxid > last else { continue }
                last = record.zxid
                size += record.entry.count
                entries.append(LogEntry(zxid: record.zxid, bytes: record.entry))
            }
        }
        return .enough
    }

    /// Reads a whole log, and throws if damage has stopped the follower.
    private func check(_ log: DataFile) throws(StorageError) {
        do throws(StorageError) {
            var scan = try LogScan([log], in: fileSystem)
            _ = try scan.next { _ in false }
        } catch {
            // Further on, the server may be writing.
            if error.code != .damaged || error.offset ?? 0 <= offset { throw error }
        }
    }
}

/// A log file as bytes in memory, to send it to other programs.
package enum LogImage {
    /// Returns the bytes of a log file with these transactions.
    package static func make(_ entries: [LogEntry]) -> [UInt8] {
        var batch = LogBatch()
        for entry in entries { batch.append(entry) }
        return LogFormat.header + batch.records.copyBytes()
    }
}
