import AviaryRecords

/// The bytes after the last record of a log file, and their meaning.
///
/// Three things can follow the records: zeros (space prepared for more), the result of a crash (a
/// part of the last batch, which was never acknowledged), and damage (acknowledged records that
/// cannot be read any more). The first two are harmless. Damage must stop the start, because the
/// server would answer from a history with a gap.
///
/// The bytes after the unreadable place distinguish a crash from damage. After a crash there is
/// nothing more, or there are records of the same batch after a sector that still has its prepared
/// zeros, because a disk writes sectors in any order. If valid records follow anything else, they
/// were once written completely, and so were the records before them: this is damage.
struct LogTail {
    /// The least size that disks write at once, in bytes; operating systems write more.
    private static let sectorSize: Int64 = 512
    /// How far to search for a valid record after the last one, in bytes.
    private static let scanSizeMax: Int64 = 128 << 20

    /// Whether any byte after the records is not zero.
    let hasRemains: Bool
    /// The offset of the first valid record after the unreadable place; nil if there is none.
    let laterRecord: Int64?
    /// Whether a sector between the two was never written.
    let hasLostSector: Bool

    /// Examines the bytes after the records of `reader`'s file.
    ///
    /// The records have ended at `offset` for the reason `stop`, after the transaction `last`.
    init(
        _ reader: inout LogFileReader, stop: LogFileReader.Stop, at offset: Int64, last: Zxid
    ) throws(StorageError) {
        guard try reader.firstNonZero(from: offset) != nil else {
            hasRemains = false
            laterRecord = nil
            hasLostSector = false
            return
        }
        hasRemains = true
        laterRecord = try Self.findRecord(&reader, behind: offset, stop, last)
        if let laterRecord {
            // A valid record may begin with up to four zeros that belong to the lost sector.
            hasLostSector = try Self.findLostSector(&reader, offset, laterRecord + 4)
        } else {
            hasLostSector = false
        }
    }

    /// Returns whether a crash can leave the last file in this state.
    func isHarmlessAtTheEnd(_ stop: LogFileReader.Stop) -> Bool {
        if case .badLength = stop { return false }  // A lost sector has zeros, not this.
        return laterRecord == nil || hasLostSector
    }

    /// Returns the offset of the first valid record after an unreadable one; nil if there is none.
    ///
    /// Clients choose their data, so an unreadable record may itself contain the bytes of a record.
    /// If its end byte confirms its length, the search skips its content. If the length may be
    /// wrong, a record inside counts only if it is newer than all before.
    private static func findRecord(
        _ reader: inout LogFileReader, behind offset: Int64, _ stop: LogFileReader.Stop,
        _ last: Zxid
    ) throws(StorageError) -> Int64? {
        var position = offset + 1
        if stop == .badChecksum {
            position = try reader.claimedEnd(at: offset) ?? position
        }
        let end = min(reader.size, position + scanSizeMax)
        while let next = try reader.firstNonZero(from: position), next < end {
            // A record begins with four zeros, and the next seven bytes may be zero too.
            position = max(position, next - 11)
            while position <= next {
                if let zxid = try reader.zxid(at: position), zxid > last { return position }
                position += 1
            }
        }
        return nil
    }

    private static func findLostSector(
        _ reader: inout LogFileReader, _ start: Int64, _ end: Int64
    ) throws(StorageError) -> Bool {
        var position = start
        while position < end {
            let boundary = (position / sectorSize + 1) * sectorSize
            if boundary > end { return false }
            let isZero = try (reader.firstNonZero(from: position) ?? Int64.max) >= boundary
            // Every record has this many zeros, so they do not show a lost sector.
            if isZero, boundary - position > 4 { return true }
            position = boundary
        }
        return false
    }
}

extension LogFileReader {
    mutating func firstNonZero(from offset: Int64) throws(StorageError) -> Int64? {
        try window.firstNonZero(from: offset)
    }

    /// Returns the end of the unreadable record at `offset`, if its length is right.
    mutating func claimedEnd(at offset: Int64) throws(StorageError) -> Int64? {
        guard let start = try window.load(at: offset, count: LogFormat.prefixSize) else {
            return nil
        }
        let length = Int64(window.int32(at: start + 8))
        guard length > 0 else { return nil }
        let end = offset + length + Int64(LogFormat.overhead)
        return end <= size ? end : nil
    }
}
