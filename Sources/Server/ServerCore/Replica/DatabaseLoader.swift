import AviaryJute
package import AviaryRecords
import Quorum
package import Storage
package import Tree

/// Loads a database into the tree and the sessions, from the disk or from a leader.
package struct DatabaseLoader {
    package let tree: DataTree
    var sessionTimeouts: [SessionID: Int32] = [:]
    /// The last transaction that may be partly in the tree.
    ///
    /// A snapshot that is written while the tree changes contains some of the transactions after
    /// its beginning.
    private(set) var aheadThrough = Zxid.zero

    /// The file with the marks of the epochs before the snapshot.
    var storedMarks: EpochMarksFile.Content?
    /// The marks of all that was loaded from the disk.
    private(set) var marks = EpochMarks(unknownThrough: .zero)
    /// The log gives no marks up to this zxid, because a standalone server may have written it.
    private var unmarkedThrough = Zxid.zero

    private let hasDigests: Bool

    /// Loads into this tree; `hasDigests` says whether the digests in the log count.
    package init(_ tree: DataTree, hasDigests: Bool = true) {
        self.tree = tree
        self.hasDigests = hasDigests
    }
}

extension DatabaseLoader: SnapshotSink {
    /// Adds a session.
    package mutating func receivedSession(
        _ session: SessionID, timeout: Int32
    ) throws(SnapshotError) {
        sessionTimeouts[session] = timeout
    }

    /// Adds an entry of the ACL table.
    package mutating func receivedACL(_ list: [ACL], index: Int64) throws(SnapshotError) {
        do throws(TreeLoadError) {
            try tree.defineACL(index, list)
        } catch {
            throw .missingACL(.root, index: index)
        }
    }

    /// Adds a znode.
    package mutating func receivedZnode(
        path: RawSpan, data: RawSpan?, aclIndex: Int64, stat: StatPersisted
    ) throws(SnapshotError) {
        do throws(TreeLoadError) {
            try tree.insertLoaded(path: path, data: data, aclIndex: aclIndex, stat: stat)
        } catch {
            switch error {
            case .missingParent(let path): throw .missingParent(path)
            case .duplicate(let path): throw .duplicate(path)
            case .invalidACLIndex(let index): throw .missingACL(.root, index: index)
            }
        }
    }

    /// Ends the loading.
    package mutating func receivedEnd() { tree.finishLoading() }
}

extension DatabaseLoader: RecoverySink {
    /// Clears the database, so that an earlier attempt leaves nothing in it.
    package mutating func reset() {
        tree.reset()
        sessionTimeouts = [:]
        aheadThrough = .zero
        (marks, unmarkedThrough) = (EpochMarks(unknownThrough: .zero), .zero)
    }

    /// Completes the snapshot.
    ///
    /// It contains everything up to this zxid.
    package mutating func loadedSnapshot(_ zxid: Zxid, trailer: SnapshotTrailer) {
        // Without a snapshot, no call of `receivedEnd` has completed the loading.
        tree.finishLoading()
        tree.lastProcessed = zxid
        aheadThrough = max(trailer.digest?.zxid ?? .zero, trailer.lastZxid ?? .zero)
        let stored = storedMarks.flatMap { $0.snapshot >= zxid ? EpochMarks(bytes: $0.marks) : nil }
        marks = stored?.prefix(through: zxid) ?? EpochMarks(unknownThrough: zxid)
        unmarkedThrough = stored?.unknownThrough ?? .zero
    }

    /// Returns the body of a snapshot of an empty database.
    package func emptySnapshotBody() -> [UInt8] { tree.snapshotBody(sessions: []) }

    /// Applies a transaction of the log.
    package mutating func replay(_ transaction: Transaction, entry: LogEntry) {
        _ = tree.apply(transaction, gatheringEvents: false)
        if entry.zxid > unmarkedThrough {
            marks.append(entry.zxid, bytes: entry.bytes)
        } else {
            marks = EpochMarks(unknownThrough: entry.zxid)
        }
        switch transaction.body {
        case .createSession(let timeout): sessionTimeouts[transaction.header.session] = timeout
        case .closeSession: sessionTimeouts[transaction.header.session] = nil
        default: break
        }
    }

    /// Compares the tree with the digest of a transaction, unless the snapshot is still ahead of it.
    package func hasDigest(of transaction: Transaction) -> Bool? {
        guard hasDigests, let digest = transaction.digest,
            digest.version == TransactionDigest.version, transaction.header.zxid > aheadThrough
        else { return nil }
        return digest.treeDigest == tree.digest
    }
}

extension DataTree {
    /// Returns the whole tree as the body of a snapshot, after these sessions.
    func snapshotBody(sessions: [(id: SessionID, timeout: Int32)]) -> [UInt8] {
        SnapshotBody(self, sessions: sessions).reduce(into: [], +=)
    }
}
