import AviaryJute
import AviaryMutants
import AviaryRecords
import Configuration
import DequeModule
import Quorum
import Storage
import Tree

/// The tree and what is known about its content: which transactions it has, its digests and its
/// newest snapshot.
///
/// Snapshots also contain the sessions, which `SessionBook` owns. The caller passes them in, and
/// takes over the ones that a snapshot had.
final class Database {
    /// The sessions in a snapshot, with their timeouts.
    typealias Sessions = [SessionID: Int32]

    let tree: DataTree
    private let hasDigests: Bool
    /// The tree may be ahead of the applied transactions, up to this zxid.
    ///
    /// A snapshot that was written while the tree changed contains some later transactions. The log
    /// has lost them since, or the leader sends them next.
    private(set) var aheadThrough = Zxid.zero
    /// The digest of the tree at every 128th zxid, newest last, for comparison between servers.
    private(set) var digests = Deque<DigestLogEntry>()
    /// The same after each of the last transactions.
    private(set) var recentDigests = Deque<DigestLogEntry>()
    /// The newest snapshot on disk, and its time in seconds since 1970.
    private(set) var newestSnapshot: (zxid: Zxid, seconds: Int64)?

    /// The marks of the history when the disk was last read; nil if it was incomplete.
    private(set) var recoveredMarks: EpochMarks?

    /// The leader's snapshot while it arrives.
    private var arriving: ArrivingSnapshot?

    /// `largeSize`: the size from which the tree names znodes that fill a large answer.
    init(seed: UInt64, hasDigests: Bool, largeSize: Int = .max) {
        self.tree = DataTree(seed: seed, largeSize: largeSize)
        self.hasDigests = hasDigests
    }

    // MARK: Reading

    /// Reads the database from the disk.
    func recover(
        from disk: any ReplicaDisk
    ) throws(StorageError) -> (report: RecoveryReport, sessions: Sessions) {
        arriving = nil
        recentDigests.removeAll()
        var loader = DatabaseLoader(tree, hasDigests: hasDigests)
        loader.reset()
        loader.storedMarks = try disk.storedMarks()
        let report = try disk.recover(into: &loader)
        recoveredMarks = loader.marks
        aheadThrough = loader.aheadThrough
        // If the disk had no snapshot, the recovery has written one of the empty database.
        let newest = report.snapshotZxid ?? .zero
        newestSnapshot = disk.secondsOfSnapshot(newest).map { (newest, $0) }
        tree.lastProcessed = max(report.lastZxid, .zero)
        return (report, loader.sessionTimeouts)
    }

    /// Empties the database, because the files have only a part of it.
    func discard() {
        tree.reset()
        tree.finishLoading()
        aheadThrough = .zero
        newestSnapshot = nil
        recoveredMarks = nil
        digests.removeAll()
    }

    /// Whether the tree has only a part of the leader's snapshot.
    var isPartial: Bool { arriving != nil }

    /// Loads the next part of a leader's snapshot; the first one empties the database.
    func load(part: [UInt8]) {
        if arriving == nil { arriving = ArrivingSnapshot(tree) }
        arriving?.feed(part)
    }

    /// Replaces the database by a leader's snapshot, or loads the rest of it.
    ///
    /// Returns the sessions in it. `problem`: why the snapshot cannot be read.
    func load(
        _ stream: [UInt8], through zxid: Zxid
    ) -> (sessions: Sessions, isComplete: Bool, problem: SnapshotError?) {
        var whole = arriving.take() ?? ArrivingSnapshot(tree)
        whole.feed(stream)
        (digests, recentDigests) = ([], [])
        // A leader that runs Apache ZooKeeper keeps changing its tree while it sends the snapshot.
        aheadThrough = .endless
        if !Mutant.snapshotZxidForgotten.isOn { tree.lastProcessed = zxid }
        return (
            whole.loader.sessionTimeouts, whole.problem == nil && whole.parser.isComplete,
            whole.problem
        )
    }

    /// Applies transactions that belong to the leader's snapshot, as if the snapshot contained them.
    ///
    /// Returns the sessions after them.
    func extend(
        _ sessions: Sessions, by proposals: [Proposal]
    ) throws(UnreadableTransaction) -> Sessions {
        var loader = DatabaseLoader(tree)
        loader.sessionTimeouts = sessions
        for proposal in proposals {
            guard let transaction = try? Transaction(decoding: proposal.bytes) else {
                throw UnreadableTransaction(zxid: proposal.zxid)
            }
            loader.replay(
                transaction, entry: LogEntry(zxid: proposal.zxid, bytes: proposal.bytes))
        }
        return loader.sessionTimeouts
    }

    /// Replaces the database by a snapshot that an administrator has sent.
    ///
    /// The history continues at `zxid`, without the ephemeral znodes of the snapshot.
    func restore(_ image: RawSpan, at zxid: Zxid) throws(StorageError) {
        var loader = DatabaseLoader(tree)
        loader.reset()
        _ = try SnapshotImage.read(image, into: &loader)
        for session in tree.ephemeralOwners {
            let header = TransactionHeader(
                session: session, cxid: .restored, zxid: zxid, time: 0, type: .closeSession)
            _ = tree.apply(Transaction(header: header, body: .closeSession(ephemerals: nil)))
        }
        tree.lastProcessed = zxid
        digests.removeAll()
    }

    // MARK: Transactions

    /// Applies a committed transaction.
    func apply(_ transaction: Transaction, gatheringEvents: Bool = true) -> Applied {
        let applied = tree.apply(transaction, gatheringEvents: gatheringEvents)
        guard hasDigests else { return applied }
        let entry = DigestLogEntry(zxid: transaction.header.zxid, digest: tree.digest)
        if recentDigests.count == DigestLogEntry.interval { recentDigests.removeFirst() }
        recentDigests.append(entry)
        if entry.zxid.rawValue % DigestLogEntry.interval == 0 {
            digests.append(entry)
            if digests.count > DigestLogEntry.countMax { digests.removeFirst() }
        }
        return applied
    }

    /// Whether the tree differs from the leader's after the last transaction.
    func differs(from digest: TransactionDigest?, at zxid: Zxid) -> Bool {
        guard hasDigests, let digest, digest.version == TransactionDigest.version,
            zxid >= aheadThrough
        else { return false }
        return digest.treeDigest != tree.digest
    }

    /// Begins the epoch that this server leads.
    func begin(_ epoch: Epoch) { tree.lastProcessed = epoch.start }

    /// Records that this server has everything that was in the leader's tree when the leader sent
    /// it.
    func caughtUp() {
        if aheadThrough == .endless { aheadThrough = tree.lastProcessed }
    }

    // MARK: Writing

    /// The end of a snapshot, after its body: the digest of the tree, and the zxid it belongs to.
    ///
    /// If the tree is ahead of the applied transactions, the trailer says how far, and has no digest
    /// to compare.
    var snapshotTrailer: SnapshotTrailer {
        let last = tree.lastProcessed
        let isAhead = last < aheadThrough && aheadThrough != .endless
        let end = isAhead ? aheadThrough : last
        let digest =
            isAhead ? .unknown(at: end) : SnapshotDigest(zxid: end, digest: tree.digest)
        return SnapshotTrailer(digest: hasDigests ? digest : nil, lastZxid: end)
    }

    /// The approximate size of a snapshot, in bytes.
    var snapshotSize: Int64 {
        // 84 bytes for each znode: what a snapshot contains in addition to the path and the data.
        Int64(tree.approximateDataSize + tree.nodeCount * 84)
    }

    /// Records that a snapshot is on disk.
    func saved(_ zxid: Zxid, _ now: Moment) {
        newestSnapshot = (zxid, now.wallMilliseconds / 1000)
    }

    // MARK: The configuration

    /// The members in `/zookeeper/config`.
    var membership: Membership? {
        guard let index = tree.find(Preparation.configurationPath),
            let text = tree.data(of: index)
        else { return nil }
        return try? Membership(text: text)
    }

    /// Writes the members to `/zookeeper/config`, with their version as the zxid, if the znode has
    /// another version, or hosts that have since been changed in the dynamic file.
    func install(_ new: Membership, _ now: Moment) {
        func hasMoved(_ old: Member) -> Bool {
            guard let member = new.member(old.id) else { return false }
            return old.quorum.host != member.quorum.host
                || old.client != nil && old.client?.host != member.client?.host
        }
        guard !new.members.isEmpty, let index = tree.find(Preparation.configurationPath),
            tree.persistedStat(of: index).mzxid != Zxid(new.version) || new.version == 0
                || membership?.members.contains(where: hasMoved) == true
        else { return }
        replaceMembership(by: new, now)
    }

    /// Writes the members to `/zookeeper/config` in any case.
    ///
    /// A restored snapshot can have those of another ensemble, with the same version.
    func replaceMembership(by new: Membership, _ now: Moment) {
        tree.setConfiguration(
            Array(new.text.utf8), zxid: Zxid(new.version), time: now.wallMilliseconds)
    }
}

/// A snapshot that goes into the tree part by part.
private struct ArrivingSnapshot {
    var loader: DatabaseLoader
    var parser = SnapshotParser()
    var problem: SnapshotError?

    init(_ tree: DataTree) {
        loader = DatabaseLoader(tree)
        loader.reset()
    }

    mutating func feed(_ part: [UInt8]) {
        guard problem == nil else { return }
        do throws(SnapshotError) { _ = try parser.feed(part.rawSpan, into: &loader) } catch {
            problem = error
        }
    }
}

/// The failure to decode a transaction.
struct UnreadableTransaction: Error {
    let zxid: Zxid
}
