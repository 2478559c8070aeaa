// The memory of records that have links to each other: they never move, and a link has 32 bits.

/// Records of one type, in chunks that never move, by 32-bit index.
///
/// Records are plain values: nothing is released when one is overwritten or removed.
///
/// Each further chunk has twice as many records as the one before. So a count of leading zeroes
/// finds a record, and a chunk that is not in use is not in memory.
///
/// The state is behind pointers and the methods are nonmutating. So a class can hold the records in
/// a `let`, which avoids an exclusivity check on each access. Only the tree's owner may use them.
@safe
struct RecordChunks<Record>: ~Copyable {
    /// The number of records in the first chunk.
    private static var firstChunkLength: Int { 1024 }
    private static var chunkCountMax: Int { 22 }

    private let usedCount: UnsafeMutablePointer<Int32>
    private let chunks: UnsafeMutablePointer<UnsafeMutablePointer<Record>?>

    init() {
        unsafe usedCount = .allocate(capacity: 1)
        unsafe usedCount.initialize(to: 0)
        unsafe chunks = .allocate(capacity: Self.chunkCountMax)
        unsafe chunks.initialize(repeating: nil, count: Self.chunkCountMax)
    }

    deinit {
        removeAll()
        unsafe chunks.deallocate()
        unsafe usedCount.deallocate()
    }

    /// The number of records, also of those that their user has freed.
    var count: Int32 { unsafe usedCount.pointee }

    /// Removes all records.
    func removeAll() {
        for chunk in 0..<Self.chunkCountMax {
            guard let records = unsafe chunks[chunk] else { continue }
            unsafe freeZeroedMemory(records, count: Self.firstChunkLength << chunk)
            unsafe chunks[chunk] = nil
        }
        unsafe usedCount.pointee = 0
    }

    /// Adds a record of zeroes, which the caller overwrites; returns nil after 2^31 records.
    func add() -> Int32? {
        let raw = count
        guard raw < Int32.max else { return nil }
        let chunk = Self.place(raw).chunk
        if unsafe chunks[chunk] == nil {
            unsafe chunks[chunk] = zeroedMemory(
                of: Record.self, count: Self.firstChunkLength << chunk)
        }
        unsafe usedCount.pointee = raw + 1
        return raw
    }

    /// A record, in place.
    subscript(index: Int32) -> Record {
        @inline(__always)
        unsafeAddress { unsafe UnsafePointer(address(index)) }
        @inline(__always)
        nonmutating unsafeMutableAddress { unsafe address(index) }
    }

    /// Returns the address of a record, which stays the same.
    @inline(__always)
    func address(_ index: Int32) -> UnsafeMutablePointer<Record> {
        precondition(index >= 0 && index < count, "invalid index of a record")
        let (chunk, offset) = Self.place(index)
        // All chunks below `count` exist.
        return unsafe chunks[chunk].unsafelyUnwrapped + offset
    }

    /// Returns the chunk of an index, and the position in that chunk.
    @inline(__always)
    private static func place(_ raw: Int32) -> (chunk: Int, offset: Int) {
        let position = Int(raw) &+ firstChunkLength
        let power = Int.bitWidth &- 1 &- position.leadingZeroBitCount
        return (power &- firstChunkLength.trailingZeroBitCount, position & ~(1 &<< power))
    }
}
