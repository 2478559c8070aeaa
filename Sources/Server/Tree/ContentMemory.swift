// The memory of the paths and data of znodes.
//
// They stay for long. The system's allocator would place them between buffers that are needed for a
// moment, and later keep the gaps: in a large tree, a sixth of its memory. So they have pages of
// their own, and each page has blocks of one size. A page without blocks goes back to the system.

import CAllocator

/// Blocks of memory for the contents of znodes.
///
/// Only the tree's owner may use it, like the slab.
@safe
struct ContentMemory: ~Copyable {
    /// The beginning of a page, before its blocks.
    @safe
    private struct Page {
        /// The blocks that were used and are free; each begins with the address of the next.
        var free: UnsafeMutableRawPointer?
        /// The neighbours in the list of pages with room.
        var next: UnsafeMutablePointer<Page>?
        var previous: UnsafeMutablePointer<Page>?
        var blockSize: Int32
        var liveCount: Int32 = 0
        /// The offset of the first block that was never used.
        var unused = Int32(ContentMemory.headerSize)

        init(blockSize: Int) {
            unsafe (free, next, previous) = (nil, nil, nil)
            self.blockSize = Int32(blockSize)
        }

        /// Whether another block fits.
        var hasRoom: Bool {
            unsafe free != nil || Int(unused) + Int(blockSize) <= ContentMemory.pageSize
        }
    }

    @safe
    private struct State {
        /// The pages with room, by the class of their blocks.
        var withRoom: UnsafeMutablePointer<UnsafeMutablePointer<Page>?>
        /// Pages without blocks.
        var empty: [UnsafeMutableRawPointer] = unsafe []
        /// All memory from the system.
        var regions: [UnsafeMutableRawPointer] = unsafe []
        /// The bytes of large blocks that the system's allocator has got back, and may keep.
        var idleSize = 0
    }

    /// The number of block sizes.
    private static let classCount = 79
    /// Larger contents come from the system's allocator.
    static let blockSizeMax = 1024
    private static let headerSize = 64
    /// A page begins at a multiple of its size, so that the address of a block leads to it.
    private static let pageSize = 1 << 14
    /// Smaller than a huge page, which would be resident as a whole from the first touch.
    private static let regionSize = 1 << 20

    private let state: UnsafeMutablePointer<State>

    init() {
        let classes = ContentMemory.classCount
        unsafe state = .allocate(capacity: 1)
        let lists = UnsafeMutablePointer<UnsafeMutablePointer<Page>?>.allocate(capacity: classes)
        unsafe lists.initialize(repeating: nil, count: classes)
        unsafe state.initialize(to: State(withRoom: lists))
    }

    deinit {
        removeAll()
        unsafe state.pointee.withRoom.deallocate()
        unsafe state.deinitialize(count: 1)
        unsafe state.deallocate()
    }

    /// Returns the class of a block for `byteCount` bytes.
    ///
    /// The sizes grow in steps of 4 bytes up to 256, of 32 up to 512 and of 64 up to 1024. With
    /// more sizes, more pages would have few blocks after many changes.
    @inline(__always)
    static func sizeClass(_ byteCount: Int) -> Int {
        if byteCount <= 256 { return max(0, (byteCount &+ 3) / 4 &- 2) }
        return byteCount <= 512 ? (byteCount &+ 31) / 32 &+ 54 : (byteCount &+ 63) / 64 &+ 62
    }

    /// Returns the size of the blocks of a class.
    static func blockSize(_ sizeClass: Int) -> Int {
        if sizeClass < 63 { return (sizeClass + 2) * 4 }
        return sizeClass < 71 ? (sizeClass - 54) * 32 : (sizeClass - 62) * 64
    }

    /// Releases all blocks of up to `blockSizeMax` bytes.
    func removeAll() {
        while let region = unsafe state.pointee.regions.popLast() {
            unsafe freeZeroedMemory(
                region.assumingMemoryBound(to: UInt8.self), count: ContentMemory.regionSize)
        }
        unsafe state.pointee.empty = []
        for place in 0..<ContentMemory.classCount { unsafe state.pointee.withRoom[place] = nil }
    }

    /// Returns memory for `byteCount` bytes.
    @unsafe
    func allocate(byteCount: Int) -> UnsafeMutableRawPointer {
        guard byteCount <= ContentMemory.blockSizeMax else {
            unsafe state.pointee.idleSize = max(0, state.pointee.idleSize - byteCount)
            return .allocate(byteCount: byteCount, alignment: 8)
        }
        let sizeClass = ContentMemory.sizeClass(byteCount)
        let page = unsafe state.pointee.withRoom[sizeClass] ?? newPage(sizeClass)
        let block: UnsafeMutableRawPointer
        if let free = unsafe page.pointee.free {
            unsafe block = free
            unsafe page.pointee.free = free.loadUnaligned(as: UnsafeMutableRawPointer?.self)
        } else {
            unsafe block = UnsafeMutableRawPointer(page) + Int(page.pointee.unused)
            unsafe page.pointee.unused += page.pointee.blockSize
        }
        unsafe page.pointee.liveCount += 1
        if unsafe !page.pointee.hasRoom { unsafe unlink(page, sizeClass) }
        return unsafe block
    }

    /// Frees memory that `allocate` has returned for the same `byteCount`.
    @unsafe
    func free(_ block: UnsafeMutableRawPointer, byteCount: Int) {
        guard byteCount <= ContentMemory.blockSizeMax else {
            unsafe state.pointee.idleSize += byteCount
            return unsafe block.deallocate()
        }
        let sizeClass = ContentMemory.sizeClass(byteCount)
        let offset = Int(bitPattern: block) & (ContentMemory.pageSize - 1)
        let page = unsafe (block - offset).assumingMemoryBound(to: Page.self)
        if unsafe !page.pointee.hasRoom { unsafe link(page, sizeClass) }
        unsafe block.storeBytes(of: page.pointee.free, as: UnsafeMutableRawPointer?.self)
        unsafe page.pointee.free = block
        unsafe page.pointee.liveCount -= 1
        // The last page with room stays, because the next block of this size may come soon.
        guard unsafe page.pointee.liveCount == 0,
            unsafe page.pointee.next != nil || page.pointee.previous != nil
        else { return }
        unsafe unlink(page, sizeClass)
        unsafe forgetMemory(page, byteCount: ContentMemory.pageSize)
        unsafe state.pointee.empty.append(UnsafeMutableRawPointer(page))
    }

    // MARK: Pages

    @unsafe
    private func newPage(_ sizeClass: Int) -> UnsafeMutablePointer<Page> {
        if unsafe state.pointee.idleSize > 4 << 20 {
            // Small znodes take the place of large ones, and cannot use their memory.
            unsafe state.pointee.idleSize = 0
            aviary_release_idle_memory()
        }
        if unsafe state.pointee.empty.isEmpty { addRegion() }
        let place = unsafe state.pointee.empty.removeLast()
        let page = unsafe place.bindMemory(to: Page.self, capacity: 1)
        unsafe page.initialize(to: Page(blockSize: ContentMemory.blockSize(sizeClass)))
        unsafe link(page, sizeClass)
        return unsafe page
    }

    private func addRegion() {
        let size = ContentMemory.pageSize
        let region = unsafe UnsafeMutableRawPointer(
            zeroedMemory(of: UInt8.self, count: ContentMemory.regionSize))
        unsafe state.pointee.regions.append(region)
        let excess = Int(bitPattern: region) & (size - 1)
        let first = excess == 0 ? 0 : size - excess
        // The first page is taken first.
        for page in (0..<(ContentMemory.regionSize - first) / size).reversed() {
            unsafe state.pointee.empty.append(region + first + page * size)
        }
    }

    @unsafe
    private func link(_ page: UnsafeMutablePointer<Page>, _ sizeClass: Int) {
        let first = unsafe state.pointee.withRoom[sizeClass]
        unsafe page.pointee.previous = nil
        unsafe page.pointee.next = first
        if let first = unsafe first { unsafe first.pointee.previous = page }
        unsafe state.pointee.withRoom[sizeClass] = page
    }

    @unsafe
    private func unlink(_ page: UnsafeMutablePointer<Page>, _ sizeClass: Int) {
        let (next, previous) = unsafe (page.pointee.next, page.pointee.previous)
        if let next = unsafe next { unsafe next.pointee.previous = previous }
        if let previous = unsafe previous {
            unsafe previous.pointee.next = next
        } else {
            unsafe state.pointee.withRoom[sizeClass] = next
        }
        unsafe (page.pointee.next, page.pointee.previous) = (nil, nil)
    }
}
