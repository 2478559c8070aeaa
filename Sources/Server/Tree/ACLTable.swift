// Stores each access control list once. Znodes refer to entries, equal lists share one, and an
// entry without references is removed. The index of an entry in snapshots is never used again for
// another list, so that a snapshot can be written while the tree changes.

import AviaryJute
import AviaryRecords

/// The ACLs of a tree, by slot (in memory) and by index (on disk).
struct ACLTable {
    private struct Entry {
        var index: Int64
        var list: [ACL]
        /// The number of znodes with this entry; negative while the slot is free.
        var references: Int
        /// Whether every client may read the znodes with this entry.
        var isPublic = false
    }

    /// The slot of the open ACL without an entry, which built-in znodes have.
    static let open: Int32 = -1
    /// The index of `open` in snapshots.
    static let openIndex: Int64 = -1

    private var entries: [Entry] = []
    private var freeSlots: [Int32] = []
    private var slotsByList: [[ACL]: Int32] = [:]
    private var slotsByIndex: [Int64: Int32] = [:]
    /// The slot of the last interned list, because most znodes of an application have the same ACL.
    private var recent: Int32 = ACLTable.open
    /// The index of the next new list.
    private(set) var nextIndex: Int64 = 1

    /// The approximate bytes of all lists.
    private(set) var memorySize = 0

    /// The number of lists.
    var count: Int { slotsByIndex.count }

    /// Returns the list in a slot.
    func list(_ slot: Int32) -> [ACL] {
        slot == ACLTable.open ? ACL.open : entries[Int(slot)].list
    }

    /// Whether the list in a slot lets every client read.
    func isPublic(_ slot: Int32) -> Bool { slot == ACLTable.open || entries[Int(slot)].isPublic }

    /// Returns the index of a slot in snapshots.
    func index(_ slot: Int32) -> Int64 {
        slot == ACLTable.open ? ACLTable.openIndex : entries[Int(slot)].index
    }

    /// Returns the slot of an index in a snapshot, and adds a reference to it.
    ///
    /// An index that the snapshot has not defined gets `ACL.unknown`.
    mutating func retain(index: Int64) -> Int32 {
        if index == ACLTable.openIndex { return ACLTable.open }
        guard let slot = slotsByIndex[index] else { return intern(ACL.unknown) }
        entries[Int(slot)].references += 1
        return slot
    }

    /// The slot of `ACL.unknown`; nil if no znode has it.
    var unknownSlot: Int32? { slotsByList[ACL.unknown] }

    /// Returns the slot of `list` and adds a reference to it.
    mutating func intern(_ list: [ACL]) -> Int32 {
        if recent != ACLTable.open, entries[Int(recent)].list == list {
            entries[Int(recent)].references += 1
            return recent
        }
        let slot = slotsByList[list] ?? add(list, index: nextIndex)
        entries[Int(slot)].references += 1
        recent = slot
        return slot
    }

    /// Removes a reference, and the entry with the last one.
    mutating func release(_ slot: Int32) {
        guard slot != ACLTable.open else { return }
        entries[Int(slot)].references -= 1
        if entries[Int(slot)].references == 0 { remove(slot) }
    }

    /// Adds an entry from a snapshot; returns false if the index is invalid or in use.
    mutating func define(index: Int64, list: [ACL]) -> Bool {
        guard index >= 0, index < Int64.max / 2, slotsByIndex[index] == nil else { return false }
        _ = add(list, index: index)
        return true
    }

    /// Removes entries that no znode uses, which a fuzzy snapshot may contain.
    mutating func dropUnreferenced() {
        for slot in entries.indices where entries[slot].references == 0 { remove(Int32(slot)) }
    }

    /// All entries, ordered by index.
    var sorted: [(index: Int64, list: [ACL])] {
        slotsByIndex.sorted { $0.key < $1.key }.map { ($0.key, entries[Int($0.value)].list) }
    }

    private mutating func add(_ list: [ACL], index: Int64) -> Int32 {
        let isPublic = list.contains { $0.identity == .anyone && $0.permissions.contains(.read) }
        let entry = Entry(index: index, list: list, references: 0, isPublic: isPublic)
        let slot: Int32
        if let free = freeSlots.popLast() {
            slot = free
            entries[Int(slot)] = entry
        } else {
            slot = Int32(entries.count)
            entries.append(entry)
        }
        if slotsByList[list] == nil { slotsByList[list] = slot }
        slotsByIndex[index] = slot
        nextIndex = max(nextIndex, index + 1)
        memorySize += ACL.memorySize(of: list)
        return slot
    }

    private mutating func remove(_ slot: Int32) {
        let entry = entries[Int(slot)]
        if slotsByList[entry.list] == slot { slotsByList[entry.list] = nil }
        slotsByIndex[entry.index] = nil
        entries[Int(slot)] = Entry(index: -1, list: [], references: -1)
        freeSlots.append(slot)
        memorySize -= ACL.memorySize(of: entry.list)
        if recent == slot { recent = ACLTable.open }
    }
}

extension ACL {
    /// Returns the approximate bytes that a list needs in a tree.
    fileprivate static func memorySize(of list: [ACL]) -> Int {
        list.reduce(160) { $0 + 128 + $1.identity.id.bytes.count }
    }
}
