// Fills a tree from a snapshot: a reset, the ACL table, the znodes with each after its parent, and
// a last step that adds what an old or fuzzy snapshot may lack.

import AviaryJute
package import AviaryRecords

/// The reasons why the content of a snapshot is not a valid tree.
package enum TreeLoadError: Error, Equatable, Sendable {
    /// The parent of the znode does not exist, or comes later.
    case missingParent(Path)
    /// The znode exists already.
    case duplicate(Path)
    /// The index of the ACL is invalid or in use.
    case invalidACLIndex(Int64)
}

extension DataTree {
    /// Empties the tree for loading.
    ///
    /// Only the root remains, and all snapshots being written are abandoned.
    package func reset() {
        for cursor in cursors { cursor.abandon() }
        cursors = []
        for znodes in frozen { znodes.isAbandoned = true }
        frozen = []
        slab.removeAll()
        table.removeAll()
        acls = ACLTable()
        owners = OwnerIndex()
        quotas = PathIndex()
        digest = 0
        contentSize = 0
        large = LargeZnodes()
        lastProcessed = .zero
        makeRoot()
    }

    /// Adds an entry of the snapshot's ACL table.
    package func defineACL(_ index: Int64, _ list: [ACL]) throws(TreeLoadError) {
        guard acls.define(index: index, list: list) else { throw .invalidACLIndex(index) }
    }

    /// Adds a znode from a snapshot; the root has the empty path.
    package func insertLoaded(
        path: RawSpan, data: RawSpan?, aclIndex: Int64, stat: StatPersisted
    ) throws(TreeLoadError) {
        if isRoot(path) {
            replaceACL(of: .root, with: acls.retain(index: aclIndex))
            replaceData(of: .root, with: data, stat: stat)
            return
        }
        let tag = hash(path)
        table.prefetch(tag: tag)
        let prefix = TreeDigest.checksumPrefix(path: path, data: data)
        guard let parent = findParent(of: path) else {
            throw .missingParent(Path(Array(copying: path)))
        }
        guard table.find(path, tag: tag, in: slab) == nil else {
            throw .duplicate(Path(Array(copying: path)))
        }
        addZnode(
            path, parent: parent, data: data, aclSlot: acls.retain(index: aclIndex), stat: stat,
            checksumPrefix: prefix)
    }

    /// Adds a znode from a snapshot; the root has the empty path.
    package func insertLoaded(
        path: Path, data: [UInt8]?, aclIndex: Int64, stat: StatPersisted
    ) throws(TreeLoadError) {
        try insertLoaded(
            path: path.bytes.rawSpan, data: data?.rawSpan, aclIndex: aclIndex, stat: stat)
    }

    /// Completes the loading.
    ///
    /// Removes ACLs that no znode uses, adds the system's znodes if an old snapshot lacks them, and
    /// finds the quotas.
    package func finishLoading() {
        acls.dropUnreferenced()
        addSystemZnodes()
        loadQuotas()
    }
}
