internal import AviaryRecords

/// Reads what a server has added to its records of clients, such as for a backup.
package struct ClientRecordTail: Sendable {
    private static let pieceSize = 1 << 20

    /// The end of what was read of the present file; nil before the first look.
    private var offset: Int64?
    /// The time of the newest record.
    private var latest: Int64

    /// Continues after a record of this time, in milliseconds since 1970.
    package init(after latest: Int64 = .min) { self.latest = latest }

    /// Passes the new records in a data directory to `take`, some at a time.
    package mutating func read(
        _ directory: String, of fileSystem: any FileSystem,
        _ take: ([ClientRecord]) throws(StorageError) -> Void
    ) throws(StorageError) {
        let (old, present) = (
            directory + "/" + ClientRecordFile.names[0], directory + "/" + ClientRecordFile.names[1]
        )
        guard try fileSystem.exists(present) else { return }
        if let offset, try fileSystem.size(of: present) >= offset {
            return self.offset = try read(present, offset, after: .min, in: fileSystem, take)
        }
        // The file is new, and begins with records that the one before it has, too.
        if try fileSystem.exists(old) {
            let isContinued = offset != nil
            _ = try read(old, offset ?? 0, after: isContinued ? .min : latest, in: fileSystem, take)
        }
        offset = try read(present, 0, after: latest, in: fileSystem, take)
    }

    /// Reads whole lines from an offset on, and returns their end.
    private mutating func read(
        _ path: String, _ start: Int64, after known: Int64, in fileSystem: any FileSystem,
        _ take: ([ClientRecord]) throws(StorageError) -> Void
    ) throws(StorageError) -> Int64 {
        let file = try fileSystem.open(path, .read)
        var offset = start
        while true {
            let piece = try file.read(at: offset, count: ClientRecordTail.pieceSize)
            guard let end = piece.lastIndex(of: UInt8(ascii: "\n")) else { return offset }
            let records = piece[..<end].split(separator: UInt8(ascii: "\n")).compactMap {
                ClientRecord(line: $0)
            }
            if !records.isEmpty { try take(records.filter { $0.time >= known }) }
            latest = records.reduce(latest) { max($0, $1.time) }
            offset += Int64(end + 1)
        }
    }
}
