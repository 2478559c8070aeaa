// Finds a znode by the bytes of its path: open addressing with slots of 8 bytes, each with a 32-bit
// tag (the hash) and a 32-bit index. At most half of the slots are full. A lookup usually touches
// one slot and one record, and allocates nothing.
//
// The table grows step by step. A table of twice the size is made, whose pages become resident when
// they are touched. Each later insertion or removal moves `migrationStep` slots, so no single write
// waits for more than that. Until the move is complete, lookups search both tables. A table never
// shrinks.

import AviaryJute
internal import CAllocator

/// A keyed hash of bytes.
///
/// The key must be a secret of the process, because clients choose the paths.
struct PathHash {
    private let first: UInt64
    private let second: UInt64

    /// Makes a hash with a key from `seed`.
    init(seed: UInt64) {
        self.first = PathHash.scramble(seed &+ 0x9e37_79b9_7f4a_7c15)
        self.second = PathHash.scramble(seed &+ 0x3c6e_f372_fe94_f82a) | 1
    }

    private static func scramble(_ value: UInt64) -> UInt64 {
        var mixed = value
        mixed = (mixed ^ (mixed >> 30)) &* 0xbf58_476d_1ce4_e5b9
        mixed = (mixed ^ (mixed >> 27)) &* 0x94d0_49bb_1331_11eb
        return mixed ^ (mixed >> 31)
    }

    @inline(__always)
    private static func fold(_ left: UInt64, _ right: UInt64) -> UInt64 {
        let product = left.multipliedFullWidth(by: right)
        return product.high ^ product.low
    }

    /// Returns the hash of `bytes`, with two keyed multiplications for each 16 bytes.
    @inline(__always)
    func callAsFunction(_ bytes: RawSpan) -> UInt32 {
        let count = bytes.byteCount
        var state = first ^ UInt64(truncatingIfNeeded: count)
        var offset = 0
        while count &- offset >= 8 {
            // Eight more bytes are within bounds, by the condition of the loop.
            let word = unsafe bytes.unsafeLoadUnaligned(
                fromUncheckedByteOffset: offset, as: UInt64.self)
            state = PathHash.fold(state ^ word, second)
            offset &+= 8
        }
        var tail: UInt64 = 0
        while offset < count {
            // The byte is within bounds, by the condition of the loop.
            let byte = unsafe bytes.unsafeLoadUnaligned(
                fromUncheckedByteOffset: offset, as: UInt8.self)
            tail = tail << 8 | UInt64(byte)
            offset &+= 1
        }
        state = PathHash.fold(state ^ tail, second)
        state = PathHash.fold(state ^ first, second)
        return UInt32(truncatingIfNeeded: state ^ (state >> 32))
    }
}

/// Finds the znodes of a slab by path.
///
/// Only the tree's owner may use it, like the slab.
@safe
struct PathTable: ~Copyable {
    @safe
    private struct State {
        var slots: UnsafeMutablePointer<UInt64>
        var mask: Int
        var count = 0
        /// The smaller table while its slots are moved; moved slots hold `gone`.
        var old: UnsafeMutablePointer<UInt64>?
        var oldMask = 0
        var migrated = 0
    }

    private static let empty: UInt64 = 0
    private static let gone: UInt64 = .max
    private static let migrationStep = 16
    private static let capacityMin = 1024

    private let state: UnsafeMutablePointer<State>

    init() {
        unsafe state = .allocate(capacity: 1)
        unsafe state.initialize(
            to: State(
                slots: zeroedMemory(of: UInt64.self, count: PathTable.capacityMin),
                mask: PathTable.capacityMin - 1, old: nil))
    }

    deinit {
        releaseAll()
        unsafe state.deallocate()
    }

    private func releaseAll() {
        unsafe freeZeroedMemory(state.pointee.slots, count: state.pointee.mask + 1)
        guard let old = unsafe state.pointee.old else { return }
        unsafe freeZeroedMemory(old, count: state.pointee.oldMask + 1)
    }

    /// Removes all paths.
    func removeAll() {
        releaseAll()
        unsafe state.pointee = State(
            slots: zeroedMemory(of: UInt64.self, count: PathTable.capacityMin),
            mask: PathTable.capacityMin - 1, old: nil)
    }

    /// The number of paths.
    var count: Int { unsafe state.pointee.count }

    /// Makes a slot.
    ///
    /// It stores the index plus one, so that zeroed memory is a table of empty slots.
    @inline(__always)
    private static func slot(_ tag: UInt32, _ index: ZnodeIndex) -> UInt64 {
        UInt64(tag) << 32 | UInt64(UInt32(bitPattern: index.rawValue &+ 1))
    }

    @inline(__always)
    private static func index(_ slot: UInt64) -> ZnodeIndex {
        ZnodeIndex(Int32(bitPattern: UInt32(truncatingIfNeeded: slot)) &- 1)
    }

    @inline(__always)
    private static func tag(_ slot: UInt64) -> UInt32 { UInt32(truncatingIfNeeded: slot >> 32) }

    /// Begins to load the slots that `find` will read; in a large table, that takes most of its time.
    @inline(__always)
    func prefetch(tag: UInt32) {
        unsafe aviary_prefetch(state.pointee.slots + (Int(tag) & state.pointee.mask))
        guard let old = unsafe state.pointee.old else { return }
        unsafe aviary_prefetch(old + (Int(tag) & state.pointee.oldMask))
    }

    /// Returns the znode at `path`; `tag` is the hash of the path.
    func find(_ path: RawSpan, tag: UInt32, in slab: borrowing ZnodeSlab) -> ZnodeIndex? {
        let found = unsafe probe(state.pointee.slots, state.pointee.mask, path, tag, slab)
        if let found { return found }
        guard let old = unsafe state.pointee.old else { return nil }
        return unsafe probe(old, state.pointee.oldMask, path, tag, slab)
    }

    @unsafe @inline(__always)
    private func probe(
        _ slots: UnsafeMutablePointer<UInt64>, _ mask: Int, _ path: RawSpan, _ tag: UInt32,
        _ slab: borrowing ZnodeSlab
    ) -> ZnodeIndex? {
        var position = Int(tag) & mask
        while true {
            let slot = unsafe slots[position]
            if slot == PathTable.empty { return nil }
            if PathTable.tag(slot) == tag, slot != PathTable.gone {
                let index = PathTable.index(slot)
                if slab.hasPath(path, at: index) { return index }
            }
            position = (position &+ 1) & mask
        }
    }

    /// Adds a path that is not in the table.
    func insert(_ index: ZnodeIndex, tag: UInt32) {
        migrate(steps: PathTable.migrationStep)
        if unsafe (state.pointee.count + 1) * 2 > state.pointee.mask + 1 { grow() }
        unsafe state.pointee.count += 1
        place(PathTable.slot(tag, index))
    }

    private func place(_ slot: UInt64) {
        let slots = unsafe state.pointee.slots
        let mask = unsafe state.pointee.mask
        var position = Int(PathTable.tag(slot)) & mask
        while unsafe slots[position] != PathTable.empty { position = (position &+ 1) & mask }
        unsafe slots[position] = slot
    }

    /// Removes a path that is in the table.
    func remove(_ index: ZnodeIndex, tag: UInt32) {
        migrate(steps: PathTable.migrationStep)
        let slot = PathTable.slot(tag, index)
        if removeFromCurrent(slot) || removeFromOld(slot) { unsafe state.pointee.count -= 1 }
    }

    /// Removes a slot and moves later slots of the run into the gap, so that no marks of removed
    /// slots remain.
    private func removeFromCurrent(_ slot: UInt64) -> Bool {
        let slots = unsafe state.pointee.slots
        let mask = unsafe state.pointee.mask
        var gap = Int(PathTable.tag(slot)) & mask
        while unsafe slots[gap] != slot {
            if unsafe slots[gap] == PathTable.empty { return false }
            gap = (gap &+ 1) & mask
        }
        var next = (gap &+ 1) & mask
        while true {
            let moving = unsafe slots[next]
            if moving == PathTable.empty { break }
            let home = Int(PathTable.tag(moving)) & mask
            if (next &- home) & mask >= (next &- gap) & mask {
                unsafe slots[gap] = moving
                gap = next
            }
            next = (next &+ 1) & mask
        }
        unsafe slots[gap] = PathTable.empty
        return true
    }

    private func removeFromOld(_ slot: UInt64) -> Bool {
        guard let old = unsafe state.pointee.old else { return false }
        let mask = unsafe state.pointee.oldMask
        var position = Int(PathTable.tag(slot)) & mask
        while unsafe old[position] != slot {
            if unsafe old[position] == PathTable.empty { return false }
            position = (position &+ 1) & mask
        }
        unsafe old[position] = PathTable.gone
        return true
    }

    private func grow() {
        // The last move is complete by now: a new table is half empty, and each insertion moves 16
        // slots.
        migrate(steps: .max)
        let mask = unsafe state.pointee.mask
        unsafe state.pointee.old = state.pointee.slots
        unsafe state.pointee.oldMask = mask
        unsafe state.pointee.migrated = 0
        unsafe state.pointee.slots = zeroedMemory(of: UInt64.self, count: (mask + 1) * 2)
        unsafe state.pointee.mask = mask * 2 + 1
    }

    @inline(__always)
    private func migrate(steps: Int) {
        guard let old = unsafe state.pointee.old else { return }
        unsafe migrate(steps: steps, from: old)
    }

    @unsafe
    private func migrate(steps: Int, from old: UnsafeMutablePointer<UInt64>) {
        let end = unsafe state.pointee.oldMask + 1
        var position = unsafe state.pointee.migrated
        let stop = steps < end - position ? position + steps : end
        while position < stop {
            let slot = unsafe old[position]
            if slot != PathTable.empty {
                if slot != PathTable.gone { place(slot) }
                unsafe old[position] = PathTable.gone
            }
            position += 1
        }
        unsafe state.pointee.migrated = position
        guard position == end else { return }
        unsafe freeZeroedMemory(old, count: end)
        unsafe state.pointee.old = nil
    }
}
