package import AviaryJute
package import AviaryRecords
import Configuration
import Tree

// One znode and its children, for the console, with the permissions of the client port.

/// A znode as the console shows it.
package struct ZnodeView: Equatable, Sendable {
    /// The most bytes of data in an answer.
    package static let dataMax = 64 << 10

    package let stat: Stat
    /// The beginning of the data; `stat` has the length of all.
    package let data: [UInt8]
    /// The ACL, without the hashes of passwords unless the caller may change it.
    package let acl: [ACL]
}

/// A child of a znode, with nil for what the caller may not read.
package struct ChildView: Equatable, Sendable {
    package let name: ByteString
    package var stat: Stat?
}

extension Replica {
    /// Returns a znode.
    ///
    /// Fails with the error that a client with these credentials gets.
    package func znode(
        at path: Path, credentials: [Identity]
    ) -> Result<ZnodeView, ErrorCode> {
        guard let index = tree.find(path) else { return .failure(.noNode) }
        let acl = tree.acl(of: index).withoutNotes
        guard access.allows(.read, acl: acl, credentials: credentials) else {
            return .failure(.noAuth)
        }
        let isAdmin = access.allows(.admin, acl: acl, credentials: credentials)
        let data = tree.data(of: index) ?? []
        return .success(
            ZnodeView(
                stat: tree.stat(of: index), data: Array(data.prefix(ZnodeView.dataMax)),
                acl: isAdmin ? acl : access.masked(acl)))
    }

    /// Returns the children with these names.
    ///
    /// The caller knows the names from `ChildListing`.
    package func children(
        _ names: [ByteString], of path: Path, credentials: [Identity]
    ) -> [ChildView] {
        var visibility = Visibility(of: self, for: credentials)
        return names.map { name in
            var child = ChildView(name: name)
            if let index = tree.find(path.appending(name)), visibility.canRead(index) {
                child.stat = tree.stat(of: index)
            }
            return child
        }
    }
}

/// Reads the names of a znode's children, some in each turn of the server.
package final class ChildListing {
    /// The most znodes that one turn looks at.
    static let sliceSize = 1000

    private let path: Path
    private let after: ByteString?
    private let credentials: [Identity]
    private var walk: TreeWalk?
    /// The transaction that created the znode: another one can take its place between two turns.
    private var czxid = Zxid.zero

    /// Prepares the list of names after `after`.
    package init(of path: Path, after: ByteString?, credentials: [Identity]) {
        self.path = path
        self.after = after
        self.credentials = credentials
    }

    /// Returns the next names, in no particular order, and whether there are more.
    ///
    /// Leaves out names from `end` on. It must be called until there are no more names, or until it
    /// fails.
    package func next(
        _ replica: Replica, before end: ByteString?
    ) -> Result<(names: [ByteString], isLast: Bool), ErrorCode> {
        let tree = replica.tree
        guard let index = tree.find(path) else { return fail(.noNode) }
        let stat = tree.persistedStat(of: index)
        guard
            replica.access.allows(.read, acl: tree.acl(of: index), credentials: credentials)
        else { return fail(.noAuth) }
        // If the tree was loaded anew, the list begins again.
        if let walk, walk.isAbandoned { self.walk = nil }
        let walk = walk ?? TreeWalk(tree, childrenOf: index)
        if self.walk == nil {
            self.walk = walk
            czxid = stat.czxid
        } else if czxid != stat.czxid {
            return fail(.noNode)
        }
        var names: [ByteString] = []
        let isLeft = walk.nextChildren(countMax: ChildListing.sliceSize) { child in
            if let after, !tree.hasName(child, after: after) { return }
            if let end, !tree.hasName(child, before: end) { return }
            names.append(tree.name(of: child))
        }
        if !isLeft { walk.end() }
        return .success((names, !isLeft))
    }

    private func fail(
        _ code: ErrorCode
    ) -> Result<(names: [ByteString], isLast: Bool), ErrorCode> {
        walk?.end()
        return .failure(code)
    }
}

/// The first names of a list in their order, from names that come in any order.
package struct NamePage: Sendable {
    private let countMax: Int
    /// The first names, and one more if there are more.
    private var all: [ByteString] = []

    /// Creates an empty page for this many names.
    package init(countMax: Int) { self.countMax = countMax }

    /// Adds names that may belong to the page; a name can come twice.
    package mutating func add(_ more: [ByteString]) {
        var names: [ByteString] = []
        for name in (all + more).sorted() where name != names.last {
            guard names.count <= countMax else { break }
            names.append(name)
        }
        all = names
    }

    /// The name from which on no other name is needed; nil if the page has room.
    package var end: ByteString? { all.count > countMax ? all.last : nil }

    /// The names of the page.
    package var names: [ByteString] { Array(all.prefix(countMax)) }

    /// The name after which the next page begins; nil if this is the last page.
    package var next: ByteString? { all.count > countMax ? names.last : nil }
}
