import AviaryJute
import AviaryRecords

/// Splits the bytes of one election link into frames: first a greeting, if the other side has
/// dialed, then notifications, each after its length.
struct FrameStream {
    /// The largest notification in bytes, the same as in Apache ZooKeeper.
    static let frameSizeMax = 524_288

    private var bytes: [UInt8] = []
    /// The index of the first byte that was not read yet.
    private var start = 0

    mutating func append(_ more: RawSpan) {
        // The closure copies and does not keep the pointer.
        unsafe more.withUnsafeBytes { pointer in unsafe bytes.append(contentsOf: pointer) }
    }

    /// Returns the greeting; nil if more bytes are needed.
    mutating func greeting() throws(JuteError) -> ElectionGreeting? {
        do {
            var reader = JuteReader(bytes.rawSpan)
            try reader.skip(start)
            let greeting = try ElectionGreeting(from: &reader)
            start = reader.offset
            return greeting
        } catch JuteError.truncated {
            return nil
        }
    }

    /// Returns the payload of the next frame; nil if more bytes are needed.
    mutating func next() throws(JuteError) -> [UInt8]? {
        guard bytes.count - start >= 4 else {
            forgetTaken()
            return nil
        }
        var reader = JuteReader(bytes.rawSpan)
        try reader.skip(start)
        let length = Int(try reader.readInt32())
        guard length > 0, length <= FrameStream.frameSizeMax else {
            throw .unreasonableLength(length)
        }
        guard reader.remaining >= length else {
            forgetTaken()
            return nil
        }
        let payload = try reader.readBytes(count: length)
        start = reader.offset
        return payload
    }

    /// Makes `next` return these payloads first.
    mutating func putBack(_ payloads: [[UInt8]]) {
        let frames = payloads.flatMap { payload in FrameStream.frame { $0.writeBytes(payload) } }
        bytes.insert(contentsOf: frames, at: start)
    }

    /// Returns a payload after its length, as it is sent.
    static func frame(_ write: (inout JuteWriter) -> Void) -> [UInt8] {
        var writer = JuteWriter(capacity: 256)
        let start = writer.beginFrame()
        write(&writer)
        writer.endFrame(start)
        return writer.copyBytes()
    }

    private mutating func forgetTaken() {
        bytes.removeFirst(start)
        start = 0
    }
}
