import AviaryJute
package import AviaryRecords
import Tree

/// Looks for znodes by a part of their name, at some of them in each turn of the server.
///
/// It finds the names that a client with the same credentials can list, without regard to their case.
package final class TreeSearch {
    /// The most znodes that one turn looks at.
    static let sliceSize = 2000

    /// What one turn has found.
    package struct Slice: Equatable, Sendable {
        package var found: [Path] = []
        /// How many znodes the turn has looked at.
        package var lookedAt = 0
        /// Whether the search is complete.
        package var isLast = false
    }

    private let text: String
    /// The text as bytes if all of them are ASCII: such a text is compared in place.
    private let bytes: [UInt8]?
    private let credentials: [Identity]
    private let walk: TreeWalk

    /// Begins a search; `end` must follow, unless a slice is the last one.
    package init(for text: String, in replica: Replica, credentials: [Identity]) {
        self.text = text.lowercased()
        let bytes = Array(self.text.utf8)
        self.bytes = bytes.allSatisfy { $0 < 0x80 } ? bytes : nil
        self.credentials = credentials
        self.walk = TreeWalk(replica.tree)
    }

    /// Whether a caller may continue this search.
    package func isFor(_ text: String, credentials: [Identity]) -> Bool {
        self.text == text.lowercased() && self.credentials == credentials
    }

    /// Looks at the next znodes; returns nil if the tree was loaded anew, so that the search must begin
    /// again.
    package func next(_ replica: Replica) -> Slice? {
        guard !walk.isAbandoned else { return nil }
        let tree = replica.tree
        var visibility = Visibility(of: replica, for: credentials)
        var slice = Slice()
        let isLeft = walk.next(
            countMax: TreeSearch.sliceSize, canList: { visibility.canRead($0) }
        ) { index in
            slice.lookedAt += 1
            if index != .root, matches(index, tree) { slice.found.append(tree.path(of: index)) }
        }
        slice.isLast = !isLeft
        if !isLeft { end() }
        return slice
    }

    /// Gives the search up.
    package func end() { walk.end() }

    private func matches(_ index: ZnodeIndex, _ tree: DataTree) -> Bool {
        if let bytes { return tree.hasName(index, containing: bytes) }
        return tree.name(of: index).description.lowercased().contains(text)
    }
}
