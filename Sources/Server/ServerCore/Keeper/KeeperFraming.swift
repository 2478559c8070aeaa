import AviaryJute
import AviaryRecords
import DequeModule

/// The frames of a ClickHouse whose settings change them: xids of 64 bits, or a tracing context after
/// each request.
///
/// The rest of the server sees ordinary frames. This class also drops the rest of a refused request.
final class KeeperFraming {
    /// The most bytes of a tracing context.
    private static let contextSizeMax = 4096

    /// The protocol version of the handshake, which the reply repeats.
    private(set) var version: Int32 = 0
    private(set) var hasWideXids = false
    private(set) var wantsCompression = false
    /// The bytes of a refused request that are still to come.
    var discardCount = 0
    private var awaitsContext = false
    /// The wide xids of the requests without a reply.
    private var xids = Deque<Int64>()
    private var hasGreeted = false

    /// The bytes of an xid before its low 32 bits.
    var xidPadding: Int { hasWideXids ? 4 : 0 }

    /// Returns the number of flags after the version in a handshake.
    static func flagCount(ofVersion version: Int32) -> Int {
        version == 11 || version == 12 ? Int(version) - 10 : 0
    }

    /// Reads a handshake of version 11 or 12.
    func readHandshake(_ reader: inout JuteReader) throws(JuteError) -> ConnectRequest {
        version = try reader.readInt32()
        hasWideXids = version == 11 ? true : try reader.readBool()
        wantsCompression = try reader.readBool()
        let ordinary = try [0, 0, 0, 0] + reader.readBytes(count: reader.remaining)
        var rest = JuteReader(ordinary.rawSpan)
        return try ConnectRequest(from: &rest)
    }

    /// Reads the header of a request that the server takes, and returns it with an xid of 32 bits.
    func readHeader(_ reader: inout JuteReader) throws(JuteError) -> RequestHeader {
        awaitsContext = version == 12
        guard hasWideXids else { return try RequestHeader(from: &reader) }
        let wide = try reader.readInt64()
        let type = OpCode(rawValue: try reader.readInt32())
        if wide >= 0, type != .ping { xids.append(wide) }
        return RequestHeader(xid: Xid(KeeperFraming.narrow(wide)), type: type)
    }

    /// Negative xids have a meaning, so no other xid may become one.
    private static func narrow(_ xid: Int64) -> Int32 {
        xid < 0 ? Int32(clamping: xid) : Int32(xid & 0x7fff_ffff)
    }

    /// Skips what stands between two frames; returns false if more bytes must come first.
    func skipToFrame(_ reader: inout JuteReader) throws(JuteError) -> Bool {
        let count = min(discardCount, reader.remaining)
        try reader.skip(count)
        discardCount -= count
        guard discardCount == 0, awaitsContext else { return discardCount == 0 }
        var ahead = copy reader
        guard let hasContext = try? ahead.readBool() else { return false }
        if hasContext {
            // The context is four lines of text.
            var size = 0, lineCount = 0
            while lineCount < 4 {
                guard size < KeeperFraming.contextSizeMax else { throw .invalidValue }
                guard let byte = try? ahead.readByte() else { return false }
                if byte == UInt8(ascii: "\n") { lineCount += 1 }
                size += 1
            }
        }
        try reader.skip(ahead.offset - reader.offset)
        awaitsContext = false
        return true
    }

    /// Returns whole frames with wide xids.
    func widened(_ frames: RawSpan) -> JuteWriter {
        var reader = JuteReader(frames)
        var writer = JuteWriter(capacity: frames.byteCount + 64)
        while let frame = try? reader.readBufferSpan() {
            var inner = JuteReader(frame)
            // The reply to the handshake has no xid.
            guard exchange(&hasGreeted, with: true), let xid = try? inner.readInt32() else {
                writer.writeBuffer(frame)
                continue
            }
            let place = xid < 0 ? nil : xids.firstIndex { KeeperFraming.narrow($0) == xid }
            let start = writer.beginFrame()
            writer.writeInt64(place.map { xids.remove(at: $0) } ?? Int64(xid))
            writer.writeBytes(frame.extracting(4...))
            writer.endFrame(start)
        }
        return writer
    }
}

extension JuteReader {
    mutating func readByte() throws(JuteError) -> UInt8 {
        let span = try readSpan(count: 1)
        // The span has this one byte.
        return unsafe span.unsafeLoad(as: UInt8.self)
    }
}
