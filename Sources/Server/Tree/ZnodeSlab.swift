// The memory of znodes: records that are linked by 32-bit indexes. Each record has a block of memory
// with its path and data. There are no reference counts.
//
// The unsafe code of the tree is here and in the files of its memory. Each use of an index checks it
// against the length of the slab. The tree guarantees that it belongs to a live znode: only the
// links between znodes, the path table and the cursors keep an index while the tree changes.

import AviaryJute
import AviaryRecords

/// The index of a znode in the tree, valid until the znode is deleted.
package struct ZnodeIndex: Hashable, Sendable {
    @usableFromInline let rawValue: Int32

    @inlinable
    init(_ rawValue: Int32) { self.rawValue = rawValue }

    /// The znode `/`, which always exists.
    package static let root = ZnodeIndex(0)
    /// The end of a list.
    static let none = ZnodeIndex(-1)

    /// The index; nil at the end of a list.
    var asOptional: ZnodeIndex? { rawValue < 0 ? nil : self }
}

/// One znode, in 104 bytes.
///
/// The order of the properties leaves no gaps. What a search needs comes first.
@safe
struct Znode {
    /// The path, the data and, if the znode has an owner, its place in the lists of `OwnerIndex`, in
    /// one allocation; nil while the record is free.
    fileprivate var block: UnsafeMutableRawPointer?
    /// The length of the path in bytes; 0 for the root, whose path is empty as on disk.
    fileprivate(set) var pathLength: Int32 = 0
    /// The size of the data in bytes; -1 for null.
    fileprivate(set) var dataLength: Int32 = -1
    /// The stat, whose owner never changes.
    fileprivate(set) var stat = StatPersisted()
    /// The slot in the ACL table; `ACLTable.open` for a znode without an entry.
    var aclSlot: Int32 = ACLTable.open
    var childCount: Int32 = 0
    var parent: ZnodeIndex = .none
    var firstChild: ZnodeIndex = .none
    /// The next sibling; in a free record, the next free record.
    var nextSibling: ZnodeIndex = .none
    var previousSibling: ZnodeIndex = .none
    /// The state of the CRC after path and data, so that after a change of the stat only
    /// its 60 bytes are added to the CRC again.
    var checksumPrefix: UInt32 = 0

    fileprivate init() { unsafe self.block = nil }

    /// The size of the data in bytes; 0 for null.
    var dataCount: Int { max(0, Int(dataLength)) }
    /// The size of path and data in bytes.
    var contentSize: Int { Int(pathLength) + dataCount }
    /// The size of everything in the block, in bytes.
    fileprivate var blockSize: Int { contentSize + Znode.placeSize(owner: stat.ephemeralOwner) }

    /// Returns the bytes that a place among the znodes of an owner needs: 0 without an owner.
    fileprivate static func placeSize(owner: Int64) -> Int {
        owner == 0 ? 0 : MemoryLayout<Int32>.size
    }
}

/// All znodes of a tree, with the memory of their paths and data.
///
/// Like its parts, a class can hold it in a `let`. Only the tree's owner may use the slab.
@safe
struct ZnodeSlab: ~Copyable {
    private struct State {
        var free: ZnodeIndex = .none
        var live = 0
    }

    private let state: UnsafeMutablePointer<State>
    private let records = RecordChunks<Znode>()
    private let contents = ContentMemory()

    init() {
        unsafe state = .allocate(capacity: 1)
        unsafe state.initialize(to: State())
    }

    deinit { unsafe state.deallocate() }

    /// The bytes that the paths and data hold.
    var heldContentSize: Int { contents.heldSize }

    /// Removes all znodes.
    func removeAll() {
        contents.removeAll()
        records.removeAll()
        unsafe state.pointee = State()
    }

    /// The number of live znodes.
    var count: Int { unsafe state.pointee.live }

    /// The number of records, live or free.
    var recordCount: Int32 { records.count }

    /// Returns whether a record belongs to a znode.
    func isLive(_ index: ZnodeIndex) -> Bool { index == .root || self[index].parent != .none }

    @inline(__always)
    private func address(_ index: ZnodeIndex) -> UnsafeMutablePointer<Znode> {
        unsafe records.address(index.rawValue)
    }

    /// The record of a znode, in place.
    subscript(index: ZnodeIndex) -> Znode {
        @inline(__always)
        unsafeAddress { unsafe UnsafePointer(address(index)) }
        @inline(__always)
        nonmutating unsafeMutableAddress { unsafe address(index) }
    }

    /// Makes a record with its path and data but without links; returns nil if 2^31 records are in
    /// use.
    func allocate(
        path: RawSpan, data: RawSpan?, stat: StatPersisted = StatPersisted()
    ) -> ZnodeIndex? {
        guard let index = takeRecord() else { return nil }
        let record = unsafe address(index)
        let dataCount = data?.byteCount ?? 0
        let block = unsafe contents.allocate(
            byteCount: path.byteCount + dataCount + Znode.placeSize(owner: stat.ephemeralOwner),
            for: index)
        unsafe copy(path, to: block)
        if let data { unsafe copy(data, to: block + path.byteCount) }
        unsafe record.initialize(to: Znode())
        unsafe record.pointee.block = block
        unsafe record.pointee.pathLength = Int32(path.byteCount)
        unsafe record.pointee.dataLength = data == nil ? -1 : Int32(dataCount)
        unsafe record.pointee.stat = stat
        unsafe state.pointee.live += 1
        return index
    }

    private func takeRecord() -> ZnodeIndex? {
        if let index = unsafe state.pointee.free.asOptional {
            unsafe state.pointee.free = address(index).pointee.nextSibling
            return index
        }
        return records.add().map { ZnodeIndex($0) }
    }

    /// Frees a record that has no more links to it.
    func free(_ index: ZnodeIndex) {
        let record = unsafe address(index)
        unsafe freeBlock(of: record)
        unsafe record.initialize(to: Znode())
        unsafe record.pointee.nextSibling = state.pointee.free
        unsafe state.pointee.free = index
        unsafe state.pointee.live -= 1
    }

    @unsafe
    private func freeBlock(of record: UnsafeMutablePointer<Znode>) {
        guard let block = unsafe record.pointee.block,
            let moved = unsafe contents.free(block, byteCount: record.pointee.blockSize)
        else { return }
        unsafe address(moved).pointee.block = block
    }

    /// Replaces the stat of a znode, except for its owner.
    ///
    /// The size of the block depends on the owner.
    func replaceStat(of index: ZnodeIndex, with stat: StatPersisted) {
        let record = unsafe address(index)
        let owner = unsafe record.pointee.stat.ephemeralOwner
        unsafe record.pointee.stat = stat
        unsafe record.pointee.stat.ephemeralOwner = owner
    }

    /// The place of a znode in the lists of `OwnerIndex`; -1 for a znode without an owner.
    func ownedPlace(of index: ZnodeIndex) -> Int32 {
        let record = unsafe address(index)
        guard let block = unsafe record.pointee.block,
            unsafe record.pointee.stat.ephemeralOwner != 0
        else { return -1 }
        return unsafe block.loadUnaligned(
            fromByteOffset: record.pointee.contentSize, as: Int32.self)
    }

    /// Keeps the place of a znode with an owner.
    func setOwnedPlace(of index: ZnodeIndex, to place: Int32) {
        let record = unsafe address(index)
        guard let block = unsafe record.pointee.block,
            unsafe record.pointee.stat.ephemeralOwner != 0
        else { return }
        unsafe block.storeBytes(
            of: place, toByteOffset: record.pointee.contentSize, as: Int32.self)
    }

    /// Replaces a znode's data.
    func replaceData(of index: ZnodeIndex, with data: RawSpan?) {
        let record = unsafe address(index)
        guard let old = unsafe record.pointee.block else { return }
        let pathCount = Int(unsafe record.pointee.pathLength)
        let newCount = data?.byteCount ?? 0
        let oldSize = unsafe record.pointee.blockSize
        let newSize = unsafe oldSize + newCount - record.pointee.dataCount
        let place = ownedPlace(of: index)
        if newSize != oldSize, ContentMemory.sizeClass(newSize) != ContentMemory.sizeClass(oldSize)
        {
            let block = unsafe contents.allocate(byteCount: newSize, for: index)
            unsafe block.copyMemory(from: old, byteCount: pathCount)
            unsafe freeBlock(of: record)
            unsafe record.pointee.block = block
            if let data { unsafe copy(data, to: block + pathCount) }
        } else if let data {
            unsafe copy(data, to: old + pathCount)
        }
        unsafe record.pointee.dataLength = data == nil ? -1 : Int32(newCount)
        setOwnedPlace(of: index, to: place)
    }

    @unsafe
    private func copy(_ bytes: RawSpan, to target: UnsafeMutableRawPointer) {
        unsafe bytes.withUnsafeBytes { source in
            guard let from = source.baseAddress else { return }
            unsafe target.copyMemory(from: from, byteCount: source.count)
        }
    }

    /// Returns the path of a znode in place, empty for the root; valid until the tree changes.
    @_lifetime(borrow self)
    func path(of index: ZnodeIndex) -> RawSpan {
        let record = unsafe address(index)
        guard let block = unsafe record.pointee.block else { return RawSpan() }
        let span = unsafe RawSpan(
            _unsafeStart: block, byteCount: Int(record.pointee.pathLength))
        return unsafe _overrideLifetime(span, borrowing: self)
    }

    /// Returns the data of a znode in place, nil for null; valid until the tree changes.
    @_lifetime(borrow self)
    func data(of index: ZnodeIndex) -> RawSpan? {
        let record = unsafe address(index)
        guard let block = unsafe record.pointee.block, unsafe record.pointee.dataLength >= 0 else {
            return nil
        }
        let span = unsafe RawSpan(
            _unsafeStart: block + Int(record.pointee.pathLength),
            byteCount: Int(record.pointee.dataLength))
        return unsafe _overrideLifetime(span, borrowing: self)
    }

    /// Returns whether the path of a znode is `path`.
    @inline(__always)
    func hasPath(_ path: RawSpan, at index: ZnodeIndex) -> Bool {
        let record = unsafe address(index)
        guard unsafe Int(record.pointee.pathLength) == path.byteCount,
            let block = unsafe record.pointee.block
        else { return false }
        return unsafe path.withUnsafeBytes { bytes in
            guard let start = bytes.baseAddress else { return true }
            return unsafe equalMemory(block, start, count: bytes.count)
        }
    }
}
