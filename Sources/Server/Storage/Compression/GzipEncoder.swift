internal import CZlib

/// Compresses with gzip, for `snapshot.compression.method=gz`.
///
/// Every piece becomes separate blocks. So zlib keeps no state between two pieces, and the encoder is
/// a plain value that can move between threads.
struct GzipEncoder {
    /// The file header, until it is returned: deflate, no name, no time, unknown system.
    private var header: [UInt8] = [0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff]
    private var checksum: UInt = 0
    private var size: UInt = 0

    /// Adds the next piece, and returns the bytes that can be written now.
    mutating func encode(_ piece: [UInt8]) -> [UInt8] {
        guard !piece.isEmpty else { return [] }
        checksum = unsafe crc32(checksum, piece, UInt32(piece.count))
        size &+= UInt(piece.count)
        defer { header = [] }
        return header + GzipEncoder.blocks(of: piece)
    }

    /// Ends the stream, and returns the last bytes to write.
    func finish() -> [UInt8] {
        let emptyLastBlock: [UInt8] = [3, 0]
        let trailer = [checksum, size].flatMap { number in
            (0..<4).map { UInt8(truncatingIfNeeded: number >> (8 * $0)) }
        }
        return header + emptyLastBlock + trailer
    }

    /// Returns blocks of deflate that end with a whole byte; none is marked as the last one.
    private static func blocks(of piece: [UInt8]) -> [UInt8] {
        // zlib keeps the address of the stream, so it must not move.
        let stream = UnsafeMutablePointer<z_stream>.allocate(capacity: 1)
        unsafe stream.initialize(to: z_stream())
        defer { unsafe stream.deallocate() }
        // A negative size of the window leaves out zlib's header. 8 is its default use of memory.
        let status = unsafe deflateInit2_(
            stream, Z_BEST_SPEED, Z_DEFLATED, -MAX_WBITS, 8, Z_DEFAULT_STRATEGY, ZLIB_VERSION,
            CInt(MemoryLayout<z_stream>.size))
        precondition(status == Z_OK, "zlib has no memory")
        defer { unsafe deflateEnd(stream) }
        // The bound does not count the empty block that fills the last byte.
        let room = Int(unsafe deflateBound(stream, UInt(piece.count))) + 64
        var output = [UInt8](repeating: 0, count: room)
        let step = unsafe ZlibStep(stream, from: piece[...], into: &output, at: 0) {
            unsafe deflate(stream, Z_SYNC_FLUSH)
        }
        precondition(step.status == Z_OK && step.written < room, "zlib has exceeded its bound")
        output.removeLast(room - step.written)
        return output
    }
}
