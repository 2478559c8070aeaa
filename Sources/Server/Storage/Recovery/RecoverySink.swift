package import AviaryRecords

/// Receives a database that is read from disk.
///
/// One attempt calls `reset`, then passes the pieces of a snapshot if there is one, then calls
/// `loadedSnapshot`, and then `replay` for each later transaction. If the snapshot is damaged,
/// `reset` begins another attempt with an older one. Nothing of the first attempt may remain,
/// including sessions and indexes.
package protocol RecoverySink: SnapshotSink {
    /// Removes everything, to receive a snapshot.
    mutating func reset()

    /// Handles the end of a complete snapshot; `zxid` is the number in its name, and all that
    /// follows is newer.
    ///
    /// Without a snapshot, `zxid` is zero and the database is the empty one with its built-in
    /// znodes. The tree may already hold later transactions, up to the last one in the trailer.
    mutating func loadedSnapshot(_ zxid: Zxid, trailer: SnapshotTrailer)

    /// Applies a transaction from the log; `entry` is its bytes. Applying cannot fail.
    mutating func replay(_ transaction: Transaction, entry: LogEntry)

    /// Returns whether the tree has the digest of the transaction that was just replayed; nil if
    /// there is nothing to compare.
    func hasDigest(of transaction: Transaction) -> Bool?

    /// Returns the body of a snapshot of the empty database. The recovery calls this before any
    /// `replay`.
    func emptySnapshotBody() -> [UInt8]
}

/// The settings for reading the database at a start.
package struct RecoveryOptions: Sendable {
    /// Whether an empty directory becomes a new database (`zookeeper.db.autocreate`).
    ///
    /// If not, a server without data cannot vote before it has synchronized.
    package var isCreatingDatabase = true
    /// Whether logs without any snapshot are replayed from the beginning
    /// (`zookeeper.snapshot.trust.empty`).
    ///
    /// The directory then also gets a snapshot of an empty database.
    package var isTrustingEmpty = false
    /// Whether the recovery may change files; tools that only read disable this.
    ///
    /// If so, it cuts off the incomplete end after a crash, and writes the first snapshot of a new
    /// database.
    package var isRepairing = true
    /// Whether the bytes that the recovery cuts off go into a `FormerHistory`.
    package var keepsTornEnds = false
    /// Whether the last transaction is added to the `KnownZxids`.
    package var isNotingZxids = false
    /// How many of the last transactions are kept for learners (`zookeeper.commitLogCount`).
    package var recentCountMax = 500
    /// How many bytes these may take together; the last transaction is kept in any case.
    package var recentSizeMax = 1 << 20

    /// Makes the default settings.
    package init() {}
}

/// The result of reading the database from disk.
package struct RecoveryReport: Equatable, Sendable {
    /// The zxid of the loaded snapshot; nil if there was none.
    package var snapshotZxid: Zxid?
    /// The last transaction; `.none` if there is no database and none may be created.
    ///
    /// A server without a database neither votes nor can be elected.
    package var lastZxid = Zxid.none
    /// The transaction of the `CommitMark`; the log may end before it.
    package var committed = Zxid.zero
    /// Whether the directories held neither a snapshot nor a log.
    package var wasEmpty = false
    /// The number of replayed transactions.
    package var replayedCount = 0
    /// The last replayed transactions, oldest first, without a gap.
    package var recent: [LogEntry] = []
    /// The errors of snapshots that could not be used, newest first.
    package var passedOver: [StorageError] = []
    /// The zxids in the names of these snapshots.
    package var passedOverZxids: [Zxid] = []
    /// The incomplete ends of logs that a crash had left, and that were cut off.
    package var repairs: [LogRepair] = []
    /// The missing transactions whose loss the operator has accepted, in words.
    package var acceptedLoss: String?
    /// The number of transactions that were applied after a later one, which is a fault of the
    /// log's writer.
    package var outOfOrderCount = 0
    /// The first transaction from which on the tree does not have the digests in the log.
    package var differsFrom: Zxid?

    /// Makes an empty report.
    package init() {}
}
