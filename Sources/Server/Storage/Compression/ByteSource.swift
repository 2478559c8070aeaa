import AviaryJute

/// The uncompressed bytes of a snapshot from start to end, whatever the format of the file.
protocol ByteSource {
    /// Returns the next bytes; none at the end.
    mutating func next() throws(StorageError) -> [UInt8]
}

/// The bytes of an uncompressed file.
struct PlainBytes: ByteSource {
    private static let chunkSize = 256 << 10

    let handle: any FileHandle
    /// The offset of the next byte.
    private(set) var position: Int64 = 0

    init(_ handle: any FileHandle) { self.handle = handle }

    mutating func next() throws(StorageError) -> [UInt8] {
        let chunk = try handle.read(at: position, count: Self.chunkSize)
        position += Int64(chunk.count)
        return chunk
    }
}

/// Reads a file byte by byte, for decoders.
struct FileBytes {
    private var source: PlainBytes
    private var chunk: [UInt8] = []
    private var index = 0

    init(_ handle: any FileHandle) { self.source = PlainBytes(handle) }

    /// The offset of the next byte in the file.
    var offset: Int64 { source.position - Int64(chunk.count - index) }

    func failure(_ message: String) -> StorageError {
        StorageError(.damaged, message, path: source.handle.path, offset: offset)
    }

    /// Returns the next bytes without taking them; none at the end.
    mutating func unread() throws(StorageError) -> ArraySlice<UInt8> {
        if index == chunk.count {
            chunk = try source.next()
            index = 0
        }
        return chunk[index...]
    }

    /// Takes some of the bytes that `unread` has returned.
    mutating func skip(_ count: Int) { index += count }

    /// Returns the next byte; nil at the end.
    mutating func byteIfAny() throws(StorageError) -> UInt8? {
        guard let byte = try unread().first else { return nil }
        skip(1)
        return byte
    }

    mutating func byte() throws(StorageError) -> UInt8 {
        guard let byte = try byteIfAny() else { throw failure("ends too early") }
        return byte
    }

    mutating func bytes(_ count: Int) throws(StorageError) -> [UInt8] {
        var result: [UInt8] = []
        while result.count < count {
            let part = try unread().prefix(count - result.count)
            if part.isEmpty { throw failure("ends too early") }
            result += part
            skip(part.count)
        }
        return result
    }
}
