internal import CZlib

/// Reads a file that was compressed with gzip (`zookeeper.snapshot.compression.method=gz`).
///
/// It does not check the checksum at the end, because the seals in the snapshot cover every byte.
@safe final class GzipBytes: ByteSource {
    /// The most bytes of one call, however much the file expands.
    private static let chunkSize = 256 << 10

    private var file: FileBytes
    /// zlib keeps the address of the stream, so it must not move.
    private let stream: UnsafeMutablePointer<z_stream>
    private var hasEnded = false

    init(_ handle: any FileHandle) throws(StorageError) {
        var bytes = FileBytes(handle)
        let header = try bytes.bytes(10)
        guard header[0] == 0x1f, header[1] == 0x8b, header[2] == 8 else {
            throw bytes.failure("does not start as a gzip file")
        }
        let flags = header[3]
        if flags & 4 != 0 {
            let size = try bytes.bytes(2)
            _ = try bytes.bytes(Int(size[0]) | Int(size[1]) << 8)
        }
        // Skip the name and the comment; each ends with a zero.
        for flag: UInt8 in [8, 16] where flags & flag != 0 {
            while try bytes.byte() != 0 {}
        }
        if flags & 2 != 0 { _ = try bytes.bytes(2) }
        file = bytes
        unsafe stream = .allocate(capacity: 1)
        unsafe stream.initialize(to: z_stream())
        // With a negative size of the window, zlib reads only the blocks.
        let status = unsafe inflateInit2_(
            stream, -MAX_WBITS, ZLIB_VERSION, CInt(MemoryLayout<z_stream>.size))
        precondition(status == Z_OK, "zlib has no memory")
    }

    deinit {
        unsafe inflateEnd(stream)
        unsafe stream.deallocate()
    }

    func next() throws(StorageError) -> [UInt8] {
        var output = [UInt8](repeating: 0, count: GzipBytes.chunkSize)
        var count = 0
        while !hasEnded, count < output.count {
            let input = try file.unread()
            let step = unsafe ZlibStep(stream, from: input, into: &output, at: count) {
                unsafe inflate(stream, Z_NO_FLUSH)
            }
            file.skip(step.taken)
            count += step.written
            switch step.status {
            case Z_OK: continue
            case Z_STREAM_END: hasEnded = true
            case Z_BUF_ERROR: throw file.failure("ends too early")
            // Recovery must not take a sound file for a damaged one.
            case Z_MEM_ERROR: preconditionFailure("zlib has no memory")
            default: throw file.failure("holds an invalid code")
            }
        }
        output.removeLast(output.count - count)
        return output
    }
}
