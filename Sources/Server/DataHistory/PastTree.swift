// The znodes as they were at a moment.

package import AviaryJute
package import AviaryRecords
import Configuration
import Formats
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
    /// The number that its next sequential child would have got.
    package var nextSequenceNumber: Int32
}

/// Loads snapshots with the log after them.
package enum PastTree {
    /// Returns the tree of a snapshot and the transactions after it, up to `target`.
    package static func load(
        _ snapshot: DataFile, _ logs: [DataFile], in fileSystem: any FileSystem,
        keepsData: Bool = true,
        through target: (SnapshotTrailer) -> Zxid
    ) throws(StorageError) -> (tree: DataTree, trailer: SnapshotTrailer) {
        let (loaded, trailer) = try PastTree.loader(snapshot, in: fileSystem, keepsData: keepsData)
        var loader = loaded
        try replay(logs, in: fileSystem, after: snapshot.zxid, through: target(trailer), &loader)
        return (loader.tree, trailer)
    }

    /// Returns a loader with the tree of a snapshot.
    static func loader(
        _ snapshot: DataFile, in fileSystem: any FileSystem, keepsData: Bool = true
    ) throws(StorageError) -> (loader: DatabaseLoader, trailer: SnapshotTrailer) {
        var loader = DatabaseLoader(DataTree(seed: .random(in: .min ... .max)))
        loader.reset()
        loader.tree.keepsData = keepsData
        let trailer = try SnapshotFileReader.read(snapshot, in: fileSystem, into: &loader)
        loader.loadedSnapshot(snapshot.zxid, trailer: trailer)
        return (loader, trailer)
    }

    /// Returns a loader with the tree of a new ensemble.
    static func emptyLoader() -> DatabaseLoader {
        var loader = DatabaseLoader(DataTree(seed: .random(in: .min ... .max)))
        loader.reset()
        loader.loadedSnapshot(.zero, trailer: .none)
        return loader
    }

    fileprivate static func replay(
        _ logs: [DataFile], in fileSystem: any FileSystem, after start: Zxid, through end: Zxid,
        _ loader: inout DatabaseLoader
    ) throws(StorageError) {
        var last = start
        guard last < end else { return }
        var scan = try LogScan(logs, from: start.next, in: fileSystem)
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
    }
}

extension Restoration {
    /// Loads the tree of the moment.
    private func tree() throws -> DataTree {
        guard beginsEmpty else {
            return try PastTree.load(snapshot, place.logs, in: place.fileSystem) { _ in target }
                .tree
        }
        var loader = PastTree.emptyLoader()
        try PastTree.replay(
            place.logs, in: place.fileSystem, after: .zero, through: target, &loader)
        return loader.tree
    }

    /// Lets the history refuse these certificates from its first moment, and those that were revoked later.
    package mutating func keepOut(_ revoked: Set<String>) throws {
        let revoked = revoked.union(revokedLater)
        guard !revoked.isEmpty else { return }
        let tree = try tree()
        let znode = tree.find(AccessPolicy.path)
        var policy = znode.flatMap { AccessPolicy(tree.data(of: $0)) } ?? AccessPolicy()
        policy.revoked.formUnion(revoked)
        let data = Array(policy.json.text.utf8)
        if let znode {
            let version = tree.persistedStat(of: znode).version &+ 1
            revocation = .setData(AccessPolicy.path, data: data, version: version)
        } else {
            revocation = .create(
                CreateTransaction(
                    path: AccessPolicy.path, data: data, acl: ACL.readOnly, type: .create,
                    isEphemeral: false, parentCVersion: -1))
        }
    }

    /// Returns whether clients had any znodes at the moment.
    package func hasZnodes() throws -> Bool {
        let tree = try tree()
        guard let root = tree.find(Path.root) else { return false }
        return tree.childNames(of: root).contains { $0 != "zookeeper" }
    }

    /// Returns a znode and all below it as they were at the moment, by path; none if it was not
    /// there.
    ///
    /// `advanced` gets the number of znodes so far, now and then.
    package func znodes(
        below top: Path, advanced: (Int) -> Void = { _ in }
    ) throws -> [Path: PastZnode] {
        let tree = try tree()
        var found: [Path: PastZnode] = [:]
        var left = [top]
        while let path = left.popLast() {
            guard let index = tree.find(path) else { continue }
            guard tree.acl(of: index) != ACL.unknown else {
                throw StorageError(
                    .refused, "has no ACL for \(path), so a copy would be open or useless",
                    path: place.name,
                    advice: "restore --into a new server, and set the ACL there as the super user")
            }
            let children = tree.childNames(of: index).sorted()
            let stat = tree.persistedStat(of: index)
            found[path] = PastZnode(
                data: tree.data(of: index), acl: tree.acl(of: index),
                kind: OwnerKind(stat.ephemeralOwner), children: children,
                nextSequenceNumber: stat.cversion)
            if found.count % 1024 == 0 { advanced(found.count) }
            left += children.map(path.appending)
        }
        return found
    }
}
