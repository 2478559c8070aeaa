internal import AviaryJute

/// A part of a file in memory, which moves along as the file is read.
struct FileWindow {
    private static let sizeMin = 256 << 10

    let handle: any FileHandle
    /// The size of the file when it was opened.
    let size: Int64
    private var bytes: [UInt8] = []
    private var start: Int64 = 0

    init(_ handle: any FileHandle) throws(StorageError) {
        self.handle = handle
        self.size = try handle.size()
    }

    /// Loads the bytes at `offset` and returns their index in memory; nil if the file has fewer.
    mutating func load(at offset: Int64, count: Int) throws(StorageError) -> Int? {
        guard offset >= 0, offset <= size, Int64(count) <= size - offset else { return nil }
        if offset < start || offset + Int64(count) > start + Int64(bytes.count) {
            bytes = try handle.read(at: offset, count: max(count, Self.sizeMin))
            start = offset
            // The read returns fewer bytes if the file was cut after it was opened.
            guard bytes.count >= count else { return nil }
        }
        return Int(offset - start)
    }

    /// Returns up to `count` bytes; fewer only at the end of the file.
    mutating func bytes(at offset: Int64, count: Int) throws(StorageError) -> [UInt8] {
        let available = Int(max(0, min(Int64(count), size - offset)))
        guard let index = try load(at: offset, count: available) else { return [] }
        return copy(at: index, count: available)
    }

    /// Returns the offset of the first byte from `offset` on that is not 0; nil if all are 0.
    mutating func firstNonZero(from offset: Int64) throws(StorageError) -> Int64? {
        var position = offset
        while position < size {
            let count = Int(min(Int64(Self.sizeMin), size - position))
            guard let index = try load(at: position, count: count) else { return nil }
            if let found = firstNonZero(index, count) { return start + Int64(found) }
            position += Int64(count)
        }
        return nil
    }

    /// Searches eight bytes at a time, because the prepared space can be long.
    private func firstNonZero(_ index: Int, _ count: Int) -> Int? {
        unsafe bytes.withUnsafeBytes { buffer in
            var position = index
            let end = index + count
            // Both loops stay below `end`, and `load` has checked that `end` is within bounds.
            while position + 8 <= end,
                unsafe buffer.loadUnaligned(fromByteOffset: position, as: UInt64.self) == 0
            { position += 8 }
            while position < end {
                if unsafe buffer[position] != 0 { return position }
                position += 1
            }
            return nil
        }
    }

    // The indexes below come from `load`, which has checked the bounds.

    func byte(at index: Int) -> UInt8 { bytes[index] }

    /// Returns a copy of bytes.
    ///
    /// Swift 6.3 must not inline this. If a caller does not use the copy, the optimizer frees it before it
    /// writes the bytes, and so damages other memory.
    @inline(never)
    func copy(at index: Int, count: Int) -> [UInt8] { Array(bytes[index..<(index + count)]) }

    /// Returns the bytes in place.
    @_lifetime(borrow self)
    func view(at index: Int, count: Int) -> RawSpan {
        bytes.rawSpan.extracting(index..<(index + count))
    }

    func int32(at index: Int) -> Int32 {
        Int32(
            bigEndian: unsafe bytes.rawSpan.unsafeLoadUnaligned(
                fromByteOffset: index, as: Int32.self))
    }

    func int64(at index: Int) -> Int64 {
        Int64(
            bigEndian: unsafe bytes.rawSpan.unsafeLoadUnaligned(
                fromByteOffset: index, as: Int64.self))
    }
}
