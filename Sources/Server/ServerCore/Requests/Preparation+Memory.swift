import AviaryJute
import AviaryRecords
import Configuration
import Tree

// Near the memory limit of the smallest voter, writes that let the tree grow are refused.

extension Preparation {
    /// What a write adds, which decides on its reserve.
    enum Growth { case data, lock, acl }

    /// Refuses `growth` bytes that have no room; in a multi, the sum of all operations decides later.
    @inline(__always)
    mutating func checkMemory(of path: Path, growth: Int, kind: Growth, _ context: Context)
        throws(ErrorCode)
    {
        guard room.sizeMax != .max, growth > 0 else { return }
        let size = context.tree.memorySize + pending.growth + growth
        guard size > room.sizeMax, !hasReserve(path, growth, kind, size: size, context) else {
            return
        }
        pathWithoutRoom = pathWithoutRoom ?? path
        if !pending.isInMulti { throw noRoom }
    }

    /// Returns whether a write may take the tree to `size`, beyond its limit.
    ///
    /// Locks have a reserve. ACLs and quotas have a little more, so that an operator can shut a
    /// writer out. What the administrator writes for that always fits.
    private func hasReserve(
        _ path: Path, _ growth: Int, _ kind: Growth, size: Int, _ context: Context
    ) -> Bool {
        if context.credentials.contains(where: { $0.scheme == "super" }),
            kind == .acl || path.isWithin("/zookeeper")
                || policy.applications.all.flatMap(\.paths).contains(where: { $0.isWithin(path) })
        {
            return true
        }
        let excess = size - room.sizeMaxWithReserve
        if path.isWithin("/zookeeper/quota") { return excess <= room.reserve / 2 }
        return switch kind {
        case .data: false
        case .acl: excess <= room.reserve / 8
        case .lock:
            excess <= 0 && growth <= TreeRoom.lockSizeMax
                && !context.tree.hasEphemerals(TreeRoom.lockCountMax, of: context.session)
        }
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
