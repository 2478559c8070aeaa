package import AviaryRecords

/// Reads everything in a log file that can be read, also what follows damage.
///
/// The result may have gaps. It only shows people what was there.
package enum LogRemnants {
    /// Calls `take` for each readable transaction after `start`.
    package static func read(
        _ log: DataFile, after start: Zxid, in fileSystem: any FileSystem,
        take: (LogEntry) -> Void
    ) throws(StorageError) {
        var reader = try LogFileReader(log, in: fileSystem)
        guard reader.header == .sound else { return }
        var position = Int64(LogFormat.headerSize)
        var last = Zxid(log.zxid.rawValue &- 1)
        while true {
            switch try reader.record(at: position) {
            case .record(let record):
                if record.zxid > start {
                    take(LogEntry(zxid: record.zxid, bytes: record.entry))
                }
                last = record.zxid
                position = record.end
            case .stopped(let stop, let offset):
                let tail = try LogTail(&reader, stop: stop, at: offset, last: last)
                guard let next = tail.laterRecord else { return }
                position = next
            }
        }
    }
}
