/// The znodes that a walk through a tree still has to visit: a parent before its children.
///
/// It keeps only the names of each list of children, because a tree can have millions of znodes.
struct PendingZnodes<Parent, Child> {
    private var lists: [(parent: Parent, children: ArraySlice<Child>)] = []

    var isEmpty: Bool { lists.isEmpty }

    /// Adds the children of one parent, which the walk visits before all others.
    mutating func add(_ children: [Child], of parent: Parent) {
        if !children.isEmpty { lists.append((parent, children[...])) }
    }

    /// Removes and returns the next znodes, at most `count`.
    mutating func next(_ count: Int) -> [(parent: Parent, child: Child)] {
        var found: [(parent: Parent, child: Child)] = []
        while found.count < count, let last = lists.indices.last {
            let parent = lists[last].parent
            let taken = lists[last].children.prefix(count - found.count)
            found += taken.map { (parent, $0) }
            lists[last].children.removeFirst(taken.count)
            if lists[last].children.isEmpty { lists.removeLast() }
        }
        return found
    }
}
