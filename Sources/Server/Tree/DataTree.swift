// The database in memory: all znodes of the ensemble, after the last applied transaction.
//
// A tree has one owner, the replica. It changes only through committed transactions, or by loading
// a snapshot. The tree does no I/O and has no clock. A read finds the znode's index once, and then
// writes the values directly into the reply.

import AviaryJute
package import AviaryRecords

/// The znodes of the ensemble, by path.
package final class DataTree {
    let slab = ZnodeSlab()
    let table = PathTable()
    /// The events of the last transaction; the next one uses their memory again.
    var lastEvents: [TreeEvent] = []
    let hash: PathHash
    var acls = ACLTable()
    var owners = OwnerIndex()
    /// The paths with a quota.
    var quotas = PathIndex()
    /// The snapshots being written, which must be told of new and deleted znodes and of changed ACLs.
    var cursors: [CursorState] = []
    /// The snapshots of one moment, which must be told of new znodes and before each change.
    var frozen: [FrozenZnodes] = []
    /// The size of all paths and data, in bytes.
    var contentSize = 0
    /// The size from which data or a list of children counts as large, in bytes.
    let largeSize: Int
    var large = LargeZnodes()
    /// Whether znodes keep their data; a tree that only checks digests needs none.
    package var keepsData = true

    /// The sum of the digests of all znodes outside of `/zookeeper/`.
    package internal(set) var digest: UInt64 = 0

    /// The zxid of the last applied transaction, or of the loaded state.
    ///
    /// The owner sets it after loading and at the start of an epoch.
    package var lastProcessed: Zxid = .zero

    /// Makes a new tree with the root and the system's znodes.
    ///
    /// `seed` is the key for the hashes of paths, and should be a secret of the process. It has no
    /// visible effect on the tree. `largeSize`: the size from which `takeLargeZnodes` names data and
    /// lists of children.
    package init(seed: UInt64, largeSize: Int = .max) {
        self.hash = PathHash(seed: seed)
        self.largeSize = largeSize
        makeRoot()
        addSystemZnodes()
    }

    // MARK: Finding

    /// Returns the znode at `path`; nil if there is none.
    ///
    /// The empty path also finds the root.
    package func find(_ path: RawSpan) -> ZnodeIndex? {
        if isRoot(path) { return .root }
        return table.find(path, tag: hash(path), in: slab)
    }

    /// Returns the znode at `path`; nil if there is none.
    ///
    /// The empty path also finds the root.
    package func find(_ path: Path) -> ZnodeIndex? { find(path.bytes.rawSpan) }

    /// Returns the parent of `path`; nil if it does not exist.
    package func findParent(of path: RawSpan) -> ZnodeIndex? {
        guard let cut = lastSlash(in: path) else { return nil }
        return find(path.extracting(first: cut))
    }

    @inline(__always)
    func isRoot(_ path: RawSpan) -> Bool {
        path.byteCount == 0 || (path.byteCount == 1 && path.byte(at: 0) == DataTree.slash)
    }

    static let slash = UInt8(ascii: "/")

    /// Returns the offset of the last `/`; nil if there is none, or if it is the last byte.
    func lastSlash(in path: RawSpan) -> Int? {
        var cut = path.byteCount &- 1
        guard cut > 0, path.byte(at: cut) != DataTree.slash else { return nil }
        while cut >= 0, path.byte(at: cut) != DataTree.slash { cut &-= 1 }
        return cut >= 0 ? cut : nil
    }

    // MARK: Counting

    /// The number of znodes, as Apache ZooKeeper counts them.
    ///
    /// The root has two names there and counts twice, so a new tree has 5.
    package var nodeCount: Int { slab.count + 1 }

    /// The number of ephemerals.
    package var ephemeralCount: Int { owners.ephemeralCount }

    /// The number of znodes with a time to live.
    package var timeToLiveCount: Int { owners.timeToLiveCount }

    /// The size of all paths and data, in bytes.
    package var approximateDataSize: Int { contentSize }

    /// The bytes of a znode beside its path and data.
    package static let znodeOverhead = 160

    /// The bytes that the end of its session needs for an ephemeral znode.
    package static let ephemeralOverhead = 1024

    /// The bytes that stay of a deleted znode for the next one: its record, and its place in the path table.
    package static let recordSize = 120

    /// The largest number of znodes since the tree was loaded.
    package var recordCount: Int { Int(slab.recordCount) }

    /// The approximate bytes that the tree needs.
    package var memorySize: Int {
        contentSize + slab.count * Self.znodeOverhead + (recordCount - slab.count) * Self.recordSize
            + ephemeralCount * Self.ephemeralOverhead + acls.memorySize
    }
}

extension RawSpan {
    /// The byte at `offset`, which must be in bounds.
    @inline(__always)
    func byte(at offset: Int) -> UInt8 {
        precondition(offset >= 0 && offset < byteCount, "reading past the end of a span")
        return unsafe unsafeLoadUnaligned(fromUncheckedByteOffset: offset, as: UInt8.self)
    }
}
