package import AviaryRecords
package import Storage

/// The disk as a replica uses it.
///
/// Appending to the log is the hot path: it only queues entries, and `Replica.logged(through:)`
/// reports later that they are durable. The parts of a background snapshot are queued too. All
/// other calls are rare, happen while no client is served, and are durable on return.
package protocol ReplicaDisk: AnyObject {
    /// Queues entries after those queued before, in zxid order.
    ///
    /// `Replica.logged(through:)` reports when they are durable, for many entries at once.
    func append(_ entries: [LogEntry])

    /// Waits until everything queued is durable.
    ///
    /// The driver need not report those entries any more.
    func flush() throws(StorageError)

    /// Reads the snapshot and the log into `sink`.
    ///
    /// No entries may be queued.
    func recover(into sink: inout DatabaseLoader) throws(StorageError) -> RecoveryReport

    /// Reads the epoch files of an ensemble member, or creates them.
    ///
    /// Throws if they contradict the last transaction.
    func startEpochs(lastZxid: Zxid, isOnlyVoter: Bool) throws(StorageError) -> EpochFiles.Epochs

    /// Reads the epochs that a restore or a recovery has noted.
    func origin() throws(StorageError) -> EpochFiles.Origin

    /// Reads the `EpochMarksFile`.
    func storedMarks() throws(StorageError) -> EpochMarksFile.Content?

    /// Reads the `RejectionFile`.
    func rejection() throws(StorageError) -> FormerHistory.Label?

    /// Truncates the log after `zxid` and removes later snapshots; `keepsFormer` sets the history aside first.
    ///
    /// Changes nothing if the remaining data could not be read back.
    func truncate(to zxid: Zxid, keepsFormer: Bool) throws(StorageError) -> TruncationOutcome

    func persist(acceptedEpoch: Epoch) throws(StorageError)
    func persist(currentEpoch: Epoch) throws(StorageError)
    func persist(firstEpoch: Epoch) throws(StorageError)
    func persist(_ founding: Founding) throws(StorageError)
    func persist(memberLists: [UInt8]) throws(StorageError)
    func persist(_ marks: EpochMarksFile.Content) throws(StorageError)
    func persist(rejection: FormerHistory.Label) throws(StorageError)

    /// Returns the content of the last `persist(memberLists:)`; empty if there was none.
    func memberLists() throws(StorageError) -> [UInt8]

    /// Starts a new log file with the next entry, after everything queued.
    func rollLog()

    /// Begins a snapshot named after `zxid`, which is written in the background.
    ///
    /// `parts`: the first parts of its body, at least the sessions and the ACL table. `marks`: for the
    /// `EpochMarksFile`; nil leaves that file as it is.
    func beginSnapshot(_ zxid: Zxid, _ parts: [[UInt8]], marks: [UInt8]?)
    /// Queues more of the snapshot's body.
    ///
    /// `Replica.snapshotChunkWritten` asks for the next part.
    func writeSnapshot(_ chunk: [UInt8])
    /// Completes the snapshot and gives it its final file name.
    func finishSnapshot(_ trailer: SnapshotTrailer)
    /// Abandons the snapshot.
    func abandonSnapshot()

    /// Writes a whole snapshot and waits until it is durable.
    ///
    /// The snapshot replaces the history. Returns where the former one is; nil if there was none, or
    /// if there is no `label`.
    func saveSnapshot(
        _ zxid: Zxid, body: SnapshotBody, trailer: SnapshotTrailer, marks: [UInt8]?,
        keepingFormerAs label: FormerHistory.Label?
    ) throws(StorageError) -> FormerHistory?

    /// Writes the `CommitMark` in the background.
    func mark(committed zxid: Zxid)

    /// Returns the bytes of all snapshots and of all logs.
    func sizes() -> (data: Int64, log: Int64)

    /// Returns when the snapshot named after `zxid` was written, in seconds since 1970; nil if
    /// unknown.
    func secondsOfSnapshot(_ zxid: Zxid) -> Int64?
}

extension ReplicaDisk {
    /// Returns nil: the time is unknown.
    package func secondsOfSnapshot(_ zxid: Zxid) -> Int64? { nil }
}
