import AviaryRecords
import NIOCore
import NIOPosix
import ServerCore
import Storage

/// The disk of a real replica: the files of Storage, used by two threads.
final class ServerDisk: ReplicaDisk {
    private var directories: DataDirectories
    private let fileSystem: any FileSystem
    private let recovery: RecoveryOptions
    private let compression: SnapshotCompression?
    private var epochs: EpochFiles
    private let log: LogWorker
    private let snapshots: SnapshotWorker
    private let meter = FileSizes()
    /// Reads the log for learners.
    let logReader: LogReadWorker

    init(
        _ directories: DataDirectories, in fileSystem: any FileSystem, recovery: RecoveryOptions,
        compression: SnapshotCompression?, log: LogWorker, snapshots: SnapshotWorker,
        logReader: LogReadWorker
    ) {
        self.directories = directories
        self.fileSystem = fileSystem
        self.recovery = recovery
        self.compression = compression
        self.epochs = EpochFiles(directories, in: fileSystem)
        self.log = log
        self.snapshots = snapshots
        self.logReader = logReader
    }

    /// Whether this thread writes the next entries itself.
    var loneWrites = LoneWrites()
    /// Purges by free space; nil while purging is off.
    var keeper: SpaceKeeper?

    /// Queues entries.
    ///
    /// In an ensemble they wait for `release`. A thread that is woken can take the processor from this
    /// one, and the packets for other servers must leave first.
    func append(_ entries: [LogEntry]) {
        let isLone = entries.count == 1 && loneWrites.areExpected
        log.append(entries, isHeld: isLone || loneWrites.hasOthers)
        keeper?.logged(entries)
    }

    /// Writes the entries for which no other thread was woken; nil if there are none.
    func writeHere() -> Result<LogSync, StorageError>? {
        loneWrites.hasOthers ? nil : log.writeHere()
    }

    /// Lets the thread write the entries that wait.
    func release() { log.release() }

    func flush() throws(StorageError) { try log.flush() }

    func recover(into sink: inout DatabaseLoader) throws(StorageError) -> RecoveryReport {
        try settle()
        let start = Clock.now().monotonicMilliseconds
        let report: RecoveryReport
        do throws(StorageError) {
            report = try Recovery.run(
                directories, in: fileSystem, options: recovery, into: &sink)
        } catch {
            // The operator learns which byte is wrong.
            throw DamageSearch.located(error, in: fileSystem)
        }
        recovered?(Clock.now().monotonicMilliseconds - start)
        // The first measurement has no time limit, so it comes before the server serves.
        _ = sizes()
        return report
    }

    /// Called after the database was read, with the duration in milliseconds.
    var recovered: ((Int64) -> Void)?

    func secondsOfSnapshot(_ zxid: Zxid) -> Int64? {
        let files = try? DataFile.list(.snapshot, in: directories.snapshots, of: fileSystem)
        return files?.last { $0.zxid == zxid }.flatMap { FileChange.nanoseconds($0.path) }
            .map { $0 / 1_000_000_000 }
    }

    func origin() throws(StorageError) -> EpochFiles.Origin { try epochs.origin() }

    func startEpochs(lastZxid: Zxid, isOnlyVoter: Bool) throws(StorageError) -> EpochFiles.Epochs {
        try epochs.start(lastZxid: lastZxid, isOnlyVoter: isOnlyVoter)
    }

    /// How a server keeps all history: one that does not continue the present one goes elsewhere.
    struct Succession {
        /// Makes the directories for such a history.
        let next: @Sendable () throws(StorageError) -> DataDirectories
        let options: TransactionLog.Options
    }

    /// If it is set, the server removes nothing.
    var succession: Succession?

    func storedMarks() throws(StorageError) -> EpochMarksFile.Content? {
        // A snapshot that begins now writes the file.
        snapshots.settle()
        return try EpochMarksFile(directories, in: fileSystem).read()
    }

    func persist(_ marks: EpochMarksFile.Content) throws(StorageError) {
        try EpochMarksFile(directories, in: fileSystem).write(marks)
    }

    func rejection() throws(StorageError) -> FormerHistory.Label? { try epochs.rejection.read() }

    func persist(rejection: FormerHistory.Label) throws(StorageError) {
        // The former part of a backup stays a source for restores.
        if succession == nil { try epochs.rejection.write(rejection) }
    }

    func truncate(to zxid: Zxid, keepsFormer: Bool) throws(StorageError) -> TruncationOutcome {
        if succession != nil { return .needsSnapshot }
        try settle()
        return try directories.truncateHistory(to: zxid, keepsFormer: keepsFormer, in: fileSystem)
    }

    func persist(acceptedEpoch: Epoch) throws(StorageError) {
        try epochs.writeAccepted(acceptedEpoch)
    }

    func persist(firstEpoch: Epoch) throws(StorageError) { try epochs.writeFirst(firstEpoch) }

    func persist(_ founding: Founding) throws(StorageError) {
        try FoundingFile(directories, in: fileSystem).write(founding)
    }

    func memberLists() throws(StorageError) -> [UInt8] {
        try MemberListsFile(directories, in: fileSystem).read()
    }

    func persist(memberLists: [UInt8]) throws(StorageError) {
        try MemberListsFile(directories, in: fileSystem).write(memberLists)
    }

    func persist(currentEpoch: Epoch) throws(StorageError) {
        try epochs.writeCurrent(currentEpoch)
    }

    func rollLog() {
        log.roll()
        keeper?.rolled()
        // If a later measurement takes too long, its caller gets these sizes.
        _ = sizes(waits: false)
    }

    func beginSnapshot(_ zxid: Zxid, _ parts: [[UInt8]], marks: [UInt8]?) {
        snapshots.begin(zxid, parts, marks: marks)
    }

    func writeSnapshot(_ chunk: [UInt8]) { snapshots.append(chunk) }
    func finishSnapshot(_ trailer: SnapshotTrailer) {
        snapshots.finish(trailer, after: log.lastRoll)
        keeper?.check()
    }
    func abandonSnapshot() { snapshots.abandon() }

    func mark(committed zxid: Zxid) {
        if succession == nil { snapshots.mark(committed: zxid) }
    }

    func saveSnapshot(
        _ zxid: Zxid, body: SnapshotBody, trailer: SnapshotTrailer, marks: [UInt8]?,
        keepingFormerAs label: FormerHistory.Label?
    ) throws(StorageError) -> FormerHistory? {
        // The new tree can be larger than the one for which there is room.
        keeper?.check()
        try settle()
        let place = try placeOfNewHistory()
        guard let succession, place != directories else {
            return try directories.replaceHistory(
                keepingFormerAs: label, marks: marks, in: fileSystem,
                isNotingZxid: recovery.isNotingZxids
            ) { () throws(StorageError) in try snapshots.write(zxid, body, trailer, in: place) }
        }
        _ = try snapshots.write(zxid, body, trailer, in: place)
        if let marks {
            try EpochMarksFile(place, in: fileSystem).write(.init(snapshot: zxid, marks: marks))
        }
        // Nothing is queued, so no thread uses the former directories.
        let promised = try epochs.stored().accepted
        directories = place
        epochs = EpochFiles(place, in: fileSystem)
        if let promised { try epochs.writeAccepted(promised) }
        snapshots.move(to: place)
        log.replace(
            by: TransactionLog(in: place.logs, of: fileSystem, options: succession.options))
        return nil
    }

    private func placeOfNewHistory() throws(StorageError) -> DataDirectories {
        guard let succession else { return directories }
        // A log counts even if its only snapshot was damaged.
        let present =
            try DataFile.list(.snapshot, in: directories.snapshots, of: fileSystem)
            + DataFile.list(.log, in: directories.logs, of: fileSystem)
        return present.isEmpty ? directories : try succession.next()
    }

    /// Closes all files before they are read again, truncated or removed.
    private func settle() throws(StorageError) {
        snapshots.settle()
        try log.reset()
    }

    /// The current generation.
    ///
    /// Durability reports from before the last flush have an older one and are obsolete.
    var generation: Int { log.generation }

    /// Waits for the thread that writes snapshots and the records of clients.
    func finishSnapshotWork() { snapshots.settle() }

    /// Whether a disk is full; never for the observer of a backup, whose old files are the backup.
    var isFull: Bool { succession == nil && FullDisk.isAt(directories, in: fileSystem) }

    /// Removes old snapshots and logs in the background.
    func purge(keeping count: Int, done: @escaping @Sendable (Result<Int, StorageError>) -> Void) {
        snapshots.purge(keeping: count, done: done)
    }

    func sizes() -> (data: Int64, log: Int64) { sizes(waits: true) }

    private func sizes(waits: Bool) -> FileSizes.Sizes {
        meter.sizes(waits: waits) { [directories, fileSystem] in
            (
                ServerDisk.size(of: directories.snapshots, in: fileSystem),
                ServerDisk.size(of: directories.logs, in: fileSystem)
            )
        }
    }

    /// Returns the bytes of all files.
    ///
    /// A file that disappears in the meantime counts as 0, because the number is only for
    /// operators.
    private static func size(of directory: String, in fileSystem: any FileSystem) -> Int64 {
        let names = (try? fileSystem.list(directory)) ?? []
        return names.reduce(0) { $0 + ((try? fileSystem.size(of: "\(directory)/\($1)")) ?? 0) }
    }
}

extension ServerDisk {
    /// Changes the most bytes that may wait for the log.
    func limitLogQueue(to size: Int) { log.queueSizeMax = size }
}
