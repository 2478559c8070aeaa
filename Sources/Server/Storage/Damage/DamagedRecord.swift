internal import AviaryJute
internal import AviaryRecords

/// A record of a log that cannot be read, and what is wrong with it.
struct DamagedRecord {
    /// The wrong bytes.
    let bytes: DamagedBytes
    /// The transaction; nil if its number may be wrong.
    let zxid: Zxid?

    /// Examines the record at an offset; nil if nothing can be said about it.
    init?(
        in log: DataFile, at offset: Int64, of fileSystem: any FileSystem
    ) throws(StorageError) {
        var reader = try LogFileReader(log, in: fileSystem)
        guard reader.header == .sound, case .stopped(let stop, _) = try reader.record(at: offset)
        else { return nil }
        let file = try fileSystem.open(log.path, .read)
        let prefix = try file.read(at: offset, count: LogFormat.prefixSize)
        guard prefix.count == LogFormat.prefixSize else { return nil }
        let checksum = prefix.prefix(8).reduce(0 as Int64) { $0 << 8 | Int64($1) }
        let length = prefix.suffix(4).reduce(0 as Int64) { $0 << 8 | Int64($1) }
        let before = Zxid(log.zxid.rawValue &- 1)
        let tail = try LogTail(&reader, stop: stop, at: offset, last: before)
        // The next sound record shows how long this one is.
        let known = tail.laterRecord.map { $0 - offset - Int64(LogFormat.overhead) } ?? length
        guard known >= Int64(LogFormat.entrySizeMin), known <= Int64(LogFormat.entrySizeMax) else {
            return nil
        }
        let start = offset + Int64(LogFormat.prefixSize)
        let end = start + known
        guard end < reader.size else { return nil }
        let entry = try file.read(at: start, count: Int(known))
        let sum = Adler32.checksum(entry.rawSpan)
        if Int64(sum) == checksum {
            // The entry is right, so its length or its end is wrong.
            bytes =
                known == length
                ? .one(end)
                : DamagedBytes.find(in: length, insteadOf: known, at: offset + 4)
                    ?? DamagedBytes(range: offset + 8..<start)
        } else if let found = DamagedBytes.find(in: checksum, insteadOf: Int64(sum), at: offset) {
            bytes = found
        } else {
            bytes =
                try DamagedBytes.find(
                    in: start..<end, of: file, checksum: UInt32(truncatingIfNeeded: checksum),
                    found: sum)
        }
        // The number follows the session and the cxid.
        let number = start + 12..<start + 20
        guard bytes.places.count == 1, !number.contains(bytes.first) else {
            zxid = nil
            return
        }
        zxid = Zxid(entry[12..<20].reduce(0 as Int64) { $0 << 8 | Int64($1) })
    }
}
