internal import AviaryJute
internal import AviaryRecords
internal import DataHistory
internal import Storage

/// How far a backup reaches that an earlier run has left.
struct BackupEnd: Equatable {
    /// The last transaction.
    var zxid: Zxid
    /// Up to when everything is there, in milliseconds since 1970.
    var time: Int64

    init(zxid: Zxid, time: Int64) {
        self.zxid = zxid
        self.time = time
    }

    /// Reads the end of a backup; nil if no moment of it can be restored.
    init?(of files: BackupFiles, in fileSystem: any FileSystem) throws(StorageError) {
        guard try files.earliest() != nil,
            let place = try BackupFolder(files.path, in: fileSystem).newest?.place
        else { return nil }
        if let status = BackupStatus(of: files.path), let time = status.complete,
            case .zxid(let zxid)? = Moment(status.zxid)
        {
            self.init(zxid: zxid, time: time)
            return
        }
        // A stream that was unpacked has no status.
        for log in place.logs.reversed() {
            guard let end = BackupEnd(of: log, in: fileSystem) else { continue }
            self = end
            return
        }
        guard let file = place.snapshots.last, let time = FileChange.nanoseconds(file.path) else {
            return nil
        }
        self.init(zxid: file.zxid, time: time / 1_000_000)
    }

    /// Reads the last transaction of a log; nil if none can be read.
    init?(of log: DataFile, in fileSystem: any FileSystem) {
        var end: BackupEnd?
        do throws(StorageError) {
            var scan = try LogScan([log], in: fileSystem)
            while let (entry, _, _) = try scan.next() {
                var reader = JuteReader(entry.bytes.rawSpan)
                guard let header = try? TransactionHeader(from: &reader) else { continue }
                end = BackupEnd(zxid: entry.zxid, time: header.time)
            }
        } catch {
            // What lies before the damage is there.
        }
        guard let end else { return nil }
        self = end
    }
}
