// A trial restore: proves that the files give the tree that the ensemble had.

internal import AviaryJute
internal import AviaryRecords
internal import ServerCore
package import Storage
internal import Tree

extension Restoration {
    /// Restores into empty directories, loads the result, and compares the digest of its tree with the
    /// one that the leader has given the last transaction.
    ///
    /// Without a transaction after the snapshot, the digest of the snapshot counts.
    ///
    /// - Returns: Whether the files have a digest. Servers with `digest.enabled=false` write none.
    package func rehearse(
        in directories: DataDirectories, of fileSystem: any FileSystem, at now: Int64
    ) throws -> Bool {
        if let partlyThrough {
            throw StorageError(.damaged, "lacks the log up to \(partlyThrough)", path: place.name)
        }
        try write(to: directories, in: fileSystem, at: now)
        let written = try DataPlace(directories, in: fileSystem)
        guard let first = written.snapshots.first else {
            throw StorageError(.notFound, "has no snapshot", path: written.name)
        }
        let (loaded, trailer) = try PastTree.loader(first, in: fileSystem, keepsData: false)
        var loader = loaded
        var isEqual: Bool?
        var scan = try LogScan(written.logs, from: first.zxid.next, in: fileSystem)
        while let (entry, _, _) = try scan.next(), entry.zxid <= target {
            let transaction = try Transaction(decoding: entry.bytes)
            loader.replay(transaction, entry: entry)
            isEqual = loader.hasDigest(of: transaction) ?? isEqual
        }
        if isEqual == nil, let own = trailer.digest, own.version == TransactionDigest.version,
            own.zxid == target, target > .zero
        {
            isEqual = own.digest == loader.tree.digest
        }
        guard isEqual != false else {
            throw StorageError(
                .damaged, "gives a tree whose digest differs from the ensemble's at \(target)",
                path: place.name)
        }
        return isEqual != nil
    }
}
