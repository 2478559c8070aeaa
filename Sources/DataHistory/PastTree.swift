// The znodes as they were at a moment.

package import AviaryJute
package import AviaryRecords
internal import ServerCore
package import Storage
package import Tree

/// A znode as it was at a moment.
package struct PastZnode: Equatable, Sendable {
    package var data: [UInt8]?
    package var acl: [ACL]
    /// Whether it was ephemeral, a container, or had a time to live.
    package var kind: OwnerKind
    package var children: [ByteString]

    /// Creates a znode.
    package init(data: [UInt8]?, acl: [ACL], kind: OwnerKind, children: [ByteString]) {
        self.data = data
        self.acl = acl
        self.kind = kind
        self.children = children
    }
}

/// Loads snapshots with the log after them.
package enum PastTree {
    /// Returns the tree of a snapshot and the transactions after it, up to `target`.
    package static func load(
        _ snapshot: DataFile, _ logs: [DataFile], in fileSystem: any FileSystem,
        through target: (SnapshotTrailer) -> Zxid
    ) throws(StorageError) -> (tree: DataTree, trailer: SnapshotTrailer) {
        let tree = DataTree(seed: .random(in: .min ... .max))
        var loader = DatabaseLoader(tree)
        loader.reset()
        let trailer = try SnapshotFileReader.read(snapshot, in: fileSystem, into: &loader)
        loader.loadedSnapshot(snapshot.zxid, trailer: trailer)
        let end = target(trailer)
        var last = snapshot.zxid
        guard last < end else { return (tree, trailer) }
        var scan = try LogScan(logs, from: snapshot.zxid.next, in: fileSystem)
        // What follows the target can be damaged.
        while last < end, let (entry, file, offset) = try scan.next(), entry.zxid <= end {
            last = entry.zxid
            guard let transaction = try? Transaction(decoding: entry.bytes) else {
                throw StorageError(
                    .damaged, "transaction \(entry.zxid) cannot be decoded", path: file.path,
                    offset: offset)
            }
            loader.replay(transaction, entry: entry)
        }
        return (tree, trailer)
    }
}

extension Restoration {
    /// Returns a znode and all below it as they were at the moment, by path; none if it was not
    /// there.
    ///
    /// `advanced` gets the number of znodes so far, now and then.
    package func znodes(
        below top: Path, advanced: (Int) -> Void = { _ in }
    ) throws -> [Path: PastZnode] {
        let (tree, _) = try PastTree.load(snapshot, place.logs, in: place.fileSystem) { _ in
            target
        }
        var found: [Path: PastZnode] = [:]
        var left = [top]
        while let path = left.popLast() {
            guard let index = tree.find(path) else { continue }
            let children = tree.childNames(of: index).sorted()
            found[path] = PastZnode(
                data: tree.data(of: index), acl: tree.acl(of: index),
                kind: OwnerKind(tree.persistedStat(of: index).ephemeralOwner), children: children)
            if found.count % 1024 == 0 { advanced(found.count) }
            left += children.map(path.appending)
        }
        return found
    }
}
