import NIOCore

/// Splits received bytes into frames: a length of 4 bytes, then that many bytes.
struct FrameCutter {
    /// The largest frame that the client accepts.
    ///
    /// Neither Aviary nor Apache ZooKeeper sends larger ones; the longest replies are lists of
    /// children.
    static let frameBytesMax = 64 * 1024 * 1024

    /// The result of reading the next frame.
    enum Cut: Equatable {
        /// A complete frame, without its length.
        case frame([UInt8])
        /// More bytes are needed.
        case incomplete
        /// An invalid length.
        ///
        /// The rest of the stream is useless.
        case nonsense(Int32)
    }

    private var buffer = ByteBuffer()

    /// Appends received bytes.
    mutating func append(_ bytes: inout ByteBuffer) {
        if buffer.readableBytes == 0 {
            buffer = bytes
        } else {
            buffer.discardReadBytes()
            buffer.writeBuffer(&bytes)
        }
    }

    /// Removes and returns the next frame.
    mutating func next() -> Cut {
        guard let length = buffer.getInteger(at: buffer.readerIndex, as: Int32.self) else {
            return .incomplete
        }
        guard length >= 0, length <= Self.frameBytesMax else { return .nonsense(length) }
        guard buffer.readableBytes >= 4 + Int(length) else { return .incomplete }
        buffer.moveReaderIndex(forwardBy: 4)
        return .frame(buffer.readBytes(length: Int(length)) ?? [])
    }
}
