// The memory of the paths and data of znodes.
//
// With an ordinary allocator, one live block keeps its whole page, so deletes would free little.
// Here the blocks of one size lie in a row without gaps: the last block moves into the place of a
// freed one. So the memory follows the live contents, in whatever order they come and go.

/// Blocks of memory for the contents of znodes.
///
/// Only the tree's owner may use it, like the slab.
@safe
struct ContentMemory: ~Copyable {
    /// The blocks of one size; each begins with the index of its znode.
    @safe
    private struct Row {
        var chunks: [UnsafeMutableRawPointer] = unsafe []
        /// The size of each chunk: a multiple of the size of the blocks.
        var chunkSize = 0
        /// The end of the last block: the number of its chunk, and the offset in it.
        var chunk = 0, offset = 0
        /// The bytes after the last block that are still resident.
        var idleSize = 0
    }

    /// The number of block sizes, up to 4 GiB.
    private static let classCount = 63 + 24 * 16
    private static let ownerSize = MemoryLayout<ZnodeIndex>.size
    private static let chunkSizeMin = 1 << 20
    /// So many freed bytes stay resident, because the next blocks may come soon.
    private static let idleSizeMax = 2 << 20

    private let rows: UnsafeMutablePointer<Row>
    /// The sum over all rows.
    private let idleSize: UnsafeMutablePointer<Int>

    init() {
        unsafe rows = .allocate(capacity: Self.classCount)
        unsafe rows.initialize(repeating: Row(), count: Self.classCount)
        unsafe idleSize = .allocate(capacity: 1)
        unsafe idleSize.initialize(to: 0)
    }

    deinit {
        removeAll()
        unsafe rows.deinitialize(count: Self.classCount)
        unsafe rows.deallocate()
        unsafe idleSize.deallocate()
    }

    /// Returns the class of a block for `byteCount` bytes of contents.
    ///
    /// The sizes grow in steps of 4 bytes up to 256, and then in 16 steps to each power of two.
    @inline(__always)
    static func sizeClass(_ byteCount: Int) -> Int {
        let last = byteCount &+ ownerSize &- 1
        if last < 256 { return max(0, last &>> 2 &- 1) }
        let shift = Int.bitWidth &- 5 &- last.leadingZeroBitCount
        return 63 &+ (shift &- 5) &* 16 &+ last &>> shift
    }

    /// Returns the size of the blocks of a class.
    @inline(__always)
    static func blockSize(_ sizeClass: Int) -> Int {
        if sizeClass < 63 { return (sizeClass &+ 2) &* 4 }
        let step = sizeClass &- 63
        return (17 &+ step & 15) &<< (4 &+ step &>> 4)
    }

    /// The bytes of all blocks, and the freed ones that are still resident.
    var heldSize: Int {
        var sum = unsafe idleSize.pointee
        for place in 0..<Self.classCount {
            sum += unsafe rows[place].chunk * rows[place].chunkSize + rows[place].offset
        }
        return sum
    }

    /// Releases all blocks.
    func removeAll() {
        for place in 0..<Self.classCount where unsafe rows[place].chunkSize > 0 {
            unsafe releaseChunks(of: rows + place, keeping: 0)
            unsafe rows[place] = Row()
        }
        unsafe idleSize.pointee = 0
    }

    /// Returns memory for `byteCount` bytes, which stays in its place until the next `free`.
    @unsafe
    func allocate(byteCount: Int, for owner: ZnodeIndex) -> UnsafeMutableRawPointer {
        let sizeClass = Self.sizeClass(byteCount)
        precondition(sizeClass < Self.classCount, "a znode of more than 4 GiB")
        let size = Self.blockSize(sizeClass)
        let row = unsafe rows + sizeClass
        if unsafe row.pointee.offset == row.pointee.chunkSize { unsafe advance(row, size) }
        let block = unsafe row.pointee.chunks[row.pointee.chunk] + row.pointee.offset
        unsafe row.pointee.offset += size
        if unsafe row.pointee.idleSize > 0 {
            unsafe row.pointee.idleSize -= size
            unsafe idleSize.pointee -= size
        }
        unsafe block.storeBytes(of: owner.rawValue, as: Int32.self)
        return unsafe block + Self.ownerSize
    }

    /// Frees memory that `allocate` has returned for a `byteCount` of the same class.
    ///
    /// Returns the znode whose contents have moved to this address; nil if none have.
    @unsafe
    func free(_ contents: UnsafeMutableRawPointer, byteCount: Int) -> ZnodeIndex? {
        let sizeClass = Self.sizeClass(byteCount)
        let size = Self.blockSize(sizeClass)
        let row = unsafe rows + sizeClass
        if unsafe row.pointee.offset == 0 {
            unsafe row.pointee.chunk -= 1
            unsafe row.pointee.offset = row.pointee.chunkSize
        }
        unsafe row.pointee.offset -= size
        let last = unsafe row.pointee.chunks[row.pointee.chunk] + row.pointee.offset
        let block = unsafe contents - Self.ownerSize
        var moved: ZnodeIndex?
        if unsafe block != last {
            unsafe block.copyMemory(from: last, byteCount: size)
            moved = ZnodeIndex(unsafe block.load(as: Int32.self))
        }
        unsafe row.pointee.idleSize += size
        unsafe idleSize.pointee += size
        if unsafe idleSize.pointee > Self.idleSizeMax { releaseIdle() }
        return moved
    }

    // MARK: Chunks

    /// Continues a row in its next chunk.
    @unsafe
    private func advance(_ row: UnsafeMutablePointer<Row>, _ blockSize: Int) {
        let size = (Self.chunkSizeMin + blockSize - 1) / blockSize * blockSize
        if unsafe row.pointee.chunkSize > 0 { unsafe row.pointee.chunk += 1 }
        unsafe row.pointee.chunkSize = size
        unsafe row.pointee.offset = 0
        guard unsafe row.pointee.chunk == row.pointee.chunks.count else { return }
        let chunk = unsafe UnsafeMutableRawPointer(zeroedMemory(of: UInt8.self, count: size))
        unsafe avoidHugePages(chunk, byteCount: size)
        unsafe row.pointee.chunks.append(chunk)
    }

    /// Gives the system all pages after the last block of each row.
    private func releaseIdle() {
        for place in 0..<Self.classCount where unsafe rows[place].idleSize > 0 {
            let row = unsafe rows + place
            unsafe releaseChunks(of: row, keeping: row.pointee.chunk + 1)
            unsafe forgetMemory(
                row.pointee.chunks[row.pointee.chunk], from: row.pointee.offset,
                byteCount: row.pointee.chunkSize)
            unsafe row.pointee.idleSize = 0
        }
        unsafe idleSize.pointee = 0
    }

    @unsafe
    private func releaseChunks(of row: UnsafeMutablePointer<Row>, keeping count: Int) {
        while unsafe row.pointee.chunks.count > count {
            let chunk = unsafe row.pointee.chunks.removeLast().assumingMemoryBound(to: UInt8.self)
            unsafe freeZeroedMemory(chunk, count: row.pointee.chunkSize)
        }
    }
}
