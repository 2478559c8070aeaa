internal import AviaryJute
package import AviaryRecords

/// Reads a log that a server is writing, and goes on where the last look has ended.
package struct LogFollower: Sendable {
    private let directory: String
    private let fileSystem: any FileSystem
    /// The last transaction that was returned; before the first, the one after which it begins.
    package private(set) var last: Zxid
    private var file: DataFile?
    private var offset: Int64 = 0

    /// Begins after a transaction.
    package init(after last: Zxid, in directory: String, of fileSystem: any FileSystem) {
        self.last = last
        self.directory = directory
        self.fileSystem = fileSystem
    }

    /// Returns the next transactions, with about `bytesMax` bytes at most; none if the log ends.
    ///
    /// - Throws: also if transactions are missing.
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
            guard try read(present, into: &entries, &size, bytesMax), let next else {
                return entries
            }
            let isNext =
                next.zxid <= last.next
                || next.zxid.epoch > last.epoch && next.zxid.counter <= 1
            guard isNext else {
                // What lies before the damage is sound. The next call finds the damage again.
                guard entries.isEmpty else { return entries }
                throw StorageError(
                    .damaged, "ends after \(last), and \(next.name) comes next", path: present.path,
                    offset: offset)
            }
            (file, offset) = (next, 0)
        }
        return entries
    }

    /// Reads from where the last look has ended; returns whether nothing follows now.
    private mutating func read(
        _ log: DataFile, into entries: inout [LogEntry], _ size: inout Int, _ bytesMax: Int
    ) throws(StorageError) -> Bool {
        var reader = try LogFileReader(log, in: fileSystem)
        guard reader.header == .sound else { return true }
        offset = max(offset, Int64(LogFormat.headerSize))
        while size < bytesMax {
            // The server may have written only a part of the next record so far.
            guard case .record(let record) = try reader.record(at: offset) else { return true }
            offset = record.end
            guard record.zxid > last else { continue }
            last = record.zxid
            size += record.entry.count
            entries.append(LogEntry(zxid: record.zxid, bytes: record.entry))
        }
        return false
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
