import AviaryJute
import AviaryMutants
import AviaryRecords

/// A record that was read from a file.
struct LogRecord {
    let zxid: Zxid
    let entry: [UInt8]
    /// The offset of the record.
    let offset: Int64
    /// The offset of its end.
    let end: Int64
}

/// Reads one log file record by record, until no valid record follows.
///
/// That place can be a harmless end, the result of a crash, or damage. It depends on the bytes
/// after it, in this file and in the next one, and `LogTail` decides.
struct LogFileReader: ~Copyable {
    /// The kind of the first 16 bytes.
    enum Header: Equatable {
        case sound
        /// The file has only a part of a header, with at most zeros after it: a crash interrupted
        /// its creation.
        case unfinished
        case foreign
    }

    /// The reasons why no further record follows.
    enum Stop: Equatable {
        /// The file ends where a record could start.
        case endOfFile
        /// The length is 0: the space is prepared for later records.
        case endMark
        /// The record is longer than the rest of the file.
        case cutOff
        /// The last byte of the record is not the end byte.
        case badEndByte
        case badChecksum
        case badLength(Int)

        var isClean: Bool { self == .endOfFile || self == .endMark }

        var message: String {
            switch self {
            case .endOfFile, .endMark: "the records end"
            case .cutOff: "a record is cut off"
            case .badEndByte: "a record does not end with its end byte"
            case .badChecksum: "a record does not match its checksum"
            case .badLength(let length): "a record has the length \(length)"
            }
        }
    }

    enum Outcome {
        case record(LogRecord)
        case stopped(Stop, at: Int64)
    }

    /// The result of a check, without a copy of the record.
    private enum Check {
        /// The entry is in the window.
        case sound(index: Int, length: Int, Zxid)
        case stopped(Stop)
    }

    let log: DataFile
    let header: Header
    var window: FileWindow
    private var position = Int64(LogFormat.headerSize)
    /// The last record that `next` has passed; nil before the first.
    private(set) var last: Zxid?

    var size: Int64 { window.size }

    init(_ log: DataFile, in fileSystem: any FileSystem) throws(StorageError) {
        self.log = log
        var window = try FileWindow(fileSystem.open(log.path, .read))
        self.header = try Self.readHeader(&window)
        self.window = window
    }

    private static func readHeader(_ window: inout FileWindow) throws(StorageError) -> Header {
        let header = try window.bytes(at: 0, count: LogFormat.headerSize)
        guard header.count == LogFormat.headerSize else { return .unfinished }
        if header.starts(with: LogFormat.header.prefix(4)) { return .sound }
        let written = zip(header, LogFormat.header).prefix { $0 == $1 }.count
        if try window.firstNonZero(from: Int64(written)) == nil { return .unfinished }
        return .foreign
    }

    /// Returns the next record, or the reason why there is none.
    mutating func next() throws(StorageError) -> Outcome { try next { _, _ in true } }

    /// Returns the next record that is wanted, or the reason why there is none.
    ///
    /// All records before it are checked, but not copied.
    mutating func next(
        where isWanted: (Zxid, RawSpan) -> Bool
    ) throws(StorageError) -> Outcome {
        while true {
            let offset = position
            switch try check(at: offset) {
            case .stopped(let stop): return .stopped(stop, at: offset)
            case .sound(let index, let length, let zxid):
                position += Int64(length + LogFormat.overhead)
                last = zxid
                guard isWanted(zxid, window.view(at: index, count: length)) else { continue }
                return .record(
                    LogRecord(
                        zxid: zxid, entry: window.copy(at: index, count: length), offset: offset,
                        end: position))
            }
        }
    }

    /// Returns the record at `offset`, or the reason why there is none.
    mutating func record(at offset: Int64) throws(StorageError) -> Outcome {
        switch try check(at: offset) {
        case .stopped(let stop): .stopped(stop, at: offset)
        case .sound(let index, let length, let zxid):
            .record(
                LogRecord(
                    zxid: zxid, entry: window.copy(at: index, count: length), offset: offset,
                    end: offset + Int64(length + LogFormat.overhead)))
        }
    }

    /// Returns the transaction of the record at `offset`; nil if there is no valid one.
    mutating func zxid(at offset: Int64) throws(StorageError) -> Zxid? {
        guard case .sound(_, _, let zxid) = try check(at: offset) else { return nil }
        return zxid
    }

    private mutating func check(at offset: Int64) throws(StorageError) -> Check {
        let rest = window.size - offset
        if rest <= 0 { return .stopped(.endOfFile) }
        guard rest >= LogFormat.prefixSize else {
            let tail = try window.bytes(at: offset, count: Int(rest))
            let isZero = tail.allSatisfy { $0 == 0 }
            return .stopped(isZero ? .endMark : .cutOff)
        }
        guard let start = try window.load(at: offset, count: LogFormat.prefixSize) else {
            return .stopped(.cutOff)
        }
        let checksum = window.int64(at: start)
        let length = Int(window.int32(at: start + 8))
        if length == 0 { return .stopped(.endMark) }
        guard length > 0, length <= LogFormat.entrySizeMax else {
            return .stopped(.badLength(length))
        }
        let size = length + LogFormat.overhead
        guard let start = try window.load(at: offset, count: size) else {
            return .stopped(.cutOff)
        }
        guard window.byte(at: start + size - 1) == LogFormat.endByte else {
            return .stopped(.badEndByte)
        }
        let index = start + LogFormat.prefixSize
        let sum = Adler32.checksum(window.view(at: index, count: length))
        guard Int64(sum) == checksum || Mutant.checksumsIgnored.isOn else {
            return .stopped(.badChecksum)
        }
        guard length >= LogFormat.entrySizeMin else { return .stopped(.badLength(length)) }
        // The zxid follows the session and the cxid.
        return .sound(index: index, length: length, Zxid(window.int64(at: index + 12)))
    }
}
