import AviaryJute
import AviaryRecords
import Tree

// Near the memory limit of the smallest voter, writes that let the tree grow are refused.

/// How large the tree may become, in the bytes of `DataTree.memorySize`.
struct TreeRoom {
    /// The most bytes of a znode that counts as a lock.
    static let lockSizeMax = 4096
    /// The ephemerals from which a session no longer counts as a holder of locks.
    static let lockCountMax = 1000

    /// The memory of the smallest voter.
    private(set) var budget = MemoryBudget(limit: nil)
    private(set) var sizeMax = Int.max
    /// The same for locks.
    private(set) var sizeMaxWithReserve = Int.max

    init() {}

    /// A tree that is too large already still gets a reserve.
    init(_ budget: MemoryBudget, treeSize: Int) {
        guard let size = budget.tree else { return }
        (self.budget, sizeMax) = (budget, size)
        let reserve = budget.lockReserve
        // Neither locks nor quotas get the tree this far, so elections add no further reserves.
        sizeMaxWithReserve = (treeSize > size + 2 * reserve ? treeSize : size) + reserve
    }
}

extension Preparation {
    /// Refuses `growth` bytes that have no room; in a multi, the sum of all operations decides later.
    ///
    /// `isLock`: whether the write may use the reserve. Quotas and ACLs have a little more, so that an
    /// operator can shut a writer out.
    @inline(__always)
    mutating func checkMemory(
        of path: Path, growth: Int, isLock: Bool = false, isACL: Bool = false, _ context: Context
    )
        throws(ErrorCode)
    {
        guard room.sizeMax != .max, growth > 0 else { return }
        let size = context.tree.memorySize + pending.growth + growth
        guard size > room.sizeMax else { return }
        if size <= room.sizeMaxWithReserve, isLock, growth <= TreeRoom.lockSizeMax,
            !context.tree.hasEphemerals(TreeRoom.lockCountMax, of: context.session)
        {
            return
        }
        if size <= room.sizeMaxWithReserve + room.budget.lockReserve / 8,
            isACL || path.bytes.starts(with: "/zookeeper/quota/".utf8)
        {
            return
        }
        pathWithoutRoom = pathWithoutRoom ?? path
        if !pending.isInMulti { throw .quotaExceeded }
    }
}

extension PendingZnode {
    var isEphemeral: Bool {
        if case .ephemeral = OwnerKind(stat.ephemeralOwner) { true } else { false }
    }

    /// Returns the bytes that the znode needs in the tree.
    func memorySize(at path: Path) -> Int {
        path.bytes.count + dataCount + DataTree.znodeOverhead
            + (isEphemeral ? DataTree.ephemeralOverhead : 0)
    }
}
