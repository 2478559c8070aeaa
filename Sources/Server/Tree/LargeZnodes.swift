// Notices znodes that become too large for an answer, while the tree changes or is loaded. So no client
// has to read them first.
//
// The size of a list is the sum of all names, which nothing keeps. It is estimated from the newest names, and
// only when the number of children has grown by a seventh or more since the last time. All names are added up
// only when the list seems to have become large. So a new child costs next to nothing.

package import AviaryRecords

/// A znode whose data, or whose list of children, fills a large answer.
package struct LargeZnode: Equatable, Sendable {
    /// The path of the znode.
    package let path: Path
    /// The size of the list as a `vector<ustring>`; nil if the data is large.
    package let listSize: Int?
    /// The number of children at that time.
    package let childCount: Int
}

/// The znodes that were noticed and not taken yet.
struct LargeZnodes {
    /// The most znodes that are kept.
    private static let countMax = 100
    /// The most parents whose last number of children is remembered.
    private static let parentCountMax = 64

    private(set) var found: [LargeZnode] = []
    /// The number of children at which the size of a list was last estimated.
    private var added: [ZnodeIndex: Int] = [:]
    var counters = SequenceCounters()

    /// Whether the size of a list must be estimated.
    ///
    /// A queue can stay near the same length, and pass it again and again.
    mutating func isDue(_ parent: ZnodeIndex, childCount: Int) -> Bool {
        // The highest bit and the two below it change when the number has grown by a seventh to a
        // quarter.
        let step = 1 << max(0, Int.bitWidth - 3 - childCount.leadingZeroBitCount)
        guard childCount % step == 0, added[parent] != childCount else { return false }
        if added.count == LargeZnodes.parentCountMax { added.removeAll(keepingCapacity: true) }
        added[parent] = childCount
        return true
    }

    mutating func note(_ znode: LargeZnode) {
        found.removeAll { $0.path == znode.path && ($0.listSize == nil) == (znode.listSize == nil) }
        if found.count < LargeZnodes.countMax { found.append(znode) }
    }

    mutating func takeAll() -> [LargeZnode] {
        defer { found.removeAll() }
        return found
    }
}

extension DataTree {
    /// The number of children, or a multiple of it, at which a list may be due.
    static let childCountStep: Int32 = 256
    /// The number of names from which the size of a list is estimated.
    private static let sampleCount = 64
    /// The most names that are added up; the size of a longer list is estimated from them.
    private static let nameCountMax = 100_000

    /// Whether znodes have become large since the last call of `takeLargeZnodes`.
    ///
    /// It is also true while `takeCounterNews` has news.
    package var hasLargeZnodes: Bool { !large.found.isEmpty || large.counters.hasNews }

    /// Returns the znodes that have become large since the last call.
    ///
    /// They may have shrunk since, or be gone.
    package func takeLargeZnodes() -> [LargeZnode] { large.takeAll() }

    /// Notes a znode with large data.
    @inline(never)
    func noteLargeData(of index: ZnodeIndex) {
        large.note(
            LargeZnode(
                path: path(of: index), listSize: nil, childCount: Int(slab[index].childCount)))
    }

    /// Notes a parent if the list of its children has become large.
    @inline(never)
    func noteNewChildren(of parent: ZnodeIndex) {
        let count = Int(slab[parent].childCount)
        guard largeSize != .max, large.isDue(parent, childCount: count) else { return }
        let estimate = slab.listSize(of: parent, nameCountMax: DataTree.sampleCount)
        // A list that was large the last time is added up again only when it has doubled.
        let isNew = estimate < largeSize / 3 * 4 || count.nonzeroBitCount == 1
        guard estimate >= largeSize, isNew else { return }
        let size = slab.listSize(of: parent, nameCountMax: DataTree.nameCountMax)
        guard size >= largeSize else { return }
        large.note(LargeZnode(path: path(of: parent), listSize: size, childCount: count))
    }
}

extension ZnodeSlab {
    /// Returns the size of the names of all children as a `vector<ustring>`.
    fileprivate func listSize(of index: ZnodeIndex, nameCountMax: Int) -> Int {
        let nameStart = Int(self[index].pathLength) + 1
        var size = 0
        var count = 0
        var child = self[index].firstChild
        while count < nameCountMax, let current = child.asOptional {
            // Each name has its length before it.
            size += 4 + Int(self[current].pathLength) - nameStart
            count += 1
            child = self[current].nextSibling
        }
        return 4 + (count == 0 ? 0 : size / count * Int(self[index].childCount) + size % count)
    }
}
