import AviaryJute
package import AviaryRecords

/// A transaction as the log stores it: the bytes of header, body and digest.
package struct LogEntry: Equatable, Sendable {
    /// The transaction's place in the history; the same as in its header.
    package var zxid: Zxid
    /// The header, the body and the digest.
    package var bytes: [UInt8]

    /// Makes an entry from these bytes.
    package init(zxid: Zxid, bytes: [UInt8]) {
        self.zxid = zxid
        self.bytes = bytes
    }
}

/// The format of a log file: a header, and records with checksum, length, entry and end byte.
enum LogFormat {
    /// "ZKLG".
    static let magic: Int32 = 0x5a4b_4c47
    static let headerSize = 16
    /// The size of the checksum and the length, in bytes.
    static let prefixSize = 12
    /// The last byte of a record ('B'), which is missing after a crash during the write.
    static let endByte: UInt8 = 0x42
    /// The size of a record without its entry, in bytes.
    static let overhead = prefixSize + 1
    /// The size of a transaction header; every entry is at least this large.
    static let entrySizeMin = 32
    /// The largest entry.
    ///
    /// It is far above the limit for clients, which may have been lowered since.
    static let entrySizeMax = Transaction.sizeMax

    static var header: [UInt8] {
        var writer = JuteWriter(capacity: headerSize)
        writer.writeInt32(magic)
        writer.writeInt32(2)
        writer.writeInt64(0)
        return writer.copyBytes()
    }
}

/// Records for the disk, already in their final form.
///
/// The replica's thread fills one batch while the log's thread writes another.
package struct LogBatch: ~Copyable, Sendable {
    var records: JuteWriter
    /// The zxid of the first record; nil if there is none.
    package private(set) var firstZxid: Zxid?
    /// The zxid of the last record; nil if there is none.
    package private(set) var lastZxid: Zxid?
    /// The number of records.
    package private(set) var recordCount = 0
    /// The first transaction that was rejected because it could never be read back.
    private(set) var malformedZxid: Zxid?

    /// Makes an empty batch.
    package init(capacity: Int = 64 << 10) { self.records = JuteWriter(capacity: capacity) }

    /// Whether the batch has no record.
    package var isEmpty: Bool { recordCount == 0 }
    /// The size of the batch in the file, in bytes.
    package var byteCount: Int { records.count }

    /// Adds a record.
    ///
    /// If the bytes do not begin with the header of that transaction, the batch can no longer be
    /// committed. Such a record in the log would stop every later start.
    package mutating func append(zxid: Zxid, entry: RawSpan) {
        guard Self.isReadable(entry, as: zxid) else {
            malformedZxid = malformedZxid ?? zxid
            return
        }
        records.writeInt64(Int64(Adler32.checksum(entry)))
        records.writeBuffer(entry)
        records.writeByte(LogFormat.endByte)
        if firstZxid == nil { firstZxid = zxid }
        lastZxid = zxid
        recordCount += 1
    }

    /// Adds a record.
    package mutating func append(_ entry: LogEntry) {
        append(zxid: entry.zxid, entry: entry.bytes.rawSpan)
    }

    private static func isReadable(_ entry: RawSpan, as zxid: Zxid) -> Bool {
        guard entry.byteCount <= LogFormat.entrySizeMax else { return false }
        var reader = JuteReader(entry)
        guard let header = try? TransactionHeader(from: &reader) else { return false }
        return header.zxid == zxid
    }

    /// Removes all records.
    ///
    /// Keeps the memory, unless the batch was very large.
    package mutating func removeAll() {
        if records.count > 8 << 20 {
            records = JuteWriter(capacity: 64 << 10)
        } else {
            records.removeAll()
        }
        firstZxid = nil
        lastZxid = nil
        recordCount = 0
        malformedZxid = nil
    }
}
