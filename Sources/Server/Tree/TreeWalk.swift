// Looks at many znodes in slices, while the tree changes. The console lists and searches znodes so.

import AviaryJute

/// A walk over the whole tree, or over the children of one znode.
///
/// A parent comes before its children. Znodes that are created during the walk may be missing.
///
/// The owner of the tree must call `end`, because the tree keeps the place of the walk when znodes
/// are deleted.
package final class TreeWalk {
    private let tree: DataTree
    private let state = CursorState(isSnapshot: false)
    /// The znode whose children are visited; nil for a walk over the whole tree.
    private let parent: ZnodeIndex?

    /// Begins a walk over the whole tree.
    package convenience init(_ tree: DataTree) { self.init(tree, childrenOf: nil) }

    /// Begins a walk over the children of a znode.
    package convenience init(_ tree: DataTree, childrenOf parent: ZnodeIndex) {
        self.init(tree, childrenOf: Optional(parent))
        state.position = tree.slab[parent].firstChild.asOptional
    }

    private init(_ tree: DataTree, childrenOf parent: ZnodeIndex?) {
        self.tree = tree
        self.parent = parent
        tree.cursors.append(state)
    }

    /// Whether the tree was loaded anew during the walk, so that the rest is missing.
    package var isAbandoned: Bool { state.isAbandoned }

    /// Ends the walk.
    package func end() {
        state.position = nil
        tree.cursors.removeAll { $0 === state }
    }

    /// Visits the next znodes of the whole tree; returns whether some are left.
    ///
    /// Leaves out everything below the znodes that `canList` refuses.
    package func next(
        countMax: Int, canList: (ZnodeIndex) -> Bool, _ visit: (ZnodeIndex) -> Void
    ) -> Bool {
        leaveClosed(canList)
        var count = 0
        while let index = state.position {
            if count == countMax { return true }
            count += 1
            visit(index)
            let isOpen = tree.slab[index].childCount > 0 && canList(index)
            state.position = tree.successor(of: index, descending: isOpen)
        }
        return false
    }

    /// Leaves the znodes that may not be listed any more since the last slice.
    private func leaveClosed(_ canList: (ZnodeIndex) -> Bool) {
        guard let index = state.position else { return }
        var closed: ZnodeIndex?
        var above = tree.slab[index].parent
        while let next = above.asOptional {
            if !canList(next) { closed = next }
            above = tree.slab[next].parent
        }
        if let closed { state.position = tree.successor(of: closed, descending: false) }
    }

    /// Visits the next children; returns whether some are left.
    ///
    /// The caller must know that the parent still exists.
    package func nextChildren(countMax: Int, _ visit: (ZnodeIndex) -> Void) -> Bool {
        var count = 0
        while let index = state.position {
            // After the deletion of the last child, the place is a znode that comes after the parent.
            guard tree.slab[index].parent == parent else { break }
            if count == countMax { return true }
            count += 1
            visit(index)
            state.position = tree.slab[index].nextSibling.asOptional
        }
        state.position = nil
        return false
    }
}
