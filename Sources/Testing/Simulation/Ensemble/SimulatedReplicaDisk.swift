import AviaryRecords
import Quorum
import ServerCore
import Storage

/// The disk of a simulated replica.
///
/// It uses the real file formats on a simulated file system. Events of the simulation replace the
/// threads of the real server.
final class SimulatedReplicaDisk: ReplicaDisk {
    private let directories = DataDirectories(data: "/data", dataLog: "/log")
    private let fileSystem: SimulatedFileSystem
    private let epochs: EpochFiles
    private var log: TransactionLog
    /// The entries to log, in order; nil stands for the start of a new log file.
    private var queue: [LogEntry?] = []
    private var snapshot = SnapshotBox()
    /// Complete snapshots that get their names after the log has rolled, as on the server's thread.
    private var unnamed: [(box: SnapshotBox, trailer: SnapshotTrailer)] = []
    /// The chunks of a snapshot that are written but not reported yet.
    private(set) var unreportedChunks = 0
    /// How often the disk rejected a truncation for lack of history, and how often it performed
    /// one.
    private(set) var refusedTruncationCount = 0
    private(set) var truncationCount = 0
    /// How often a snapshot has replaced the history.
    private(set) var savedCount = 0
    /// The operator who must know of each transaction and of each copy without a proof.
    weak var slips: Slips?
    /// The last transaction that is durable.
    private(set) var durable = Zxid.none
    /// The epochs in the epoch files, and the epoch before the current one.
    private(set) var acceptedEpoch = Epoch.zero
    private(set) var currentEpoch = Epoch.zero
    private(set) var formerEpoch = Epoch.zero
    private let server: ServerID
    private let checker: StorageChecker?
    /// Whether an empty disk belongs to a new server, which may create a database.
    private let isNew: Bool
    /// The target of the last truncation, until the disk is read again.
    private var takenBackTo: Zxid?
    private let isNotingZxids: Bool
    /// Whether a recovery has found that files are gone.
    private(set) var lacksHistory = false
    /// The last transaction that was durable then, until the simulation takes it.
    private var loss: Zxid?

    init(
        _ fileSystem: SimulatedFileSystem, server: ServerID = ServerID(0),
        durable: Zxid = .none, isNew: Bool = true, preallocationMax: Int64 = 0,
        checker: StorageChecker? = nil, isNotingZxids: Bool = false
    ) throws(StorageError) {
        self.fileSystem = fileSystem
        self.server = server
        self.durable = durable
        self.isNew = isNew
        self.checker = checker
        self.isNotingZxids = isNotingZxids
        fileSystem.activity = .starting
        defer { fileSystem.activity = nil }
        try directories.prepare(in: fileSystem)
        self.epochs = EpochFiles(directories, in: fileSystem)
        var options = TransactionLog.Options()
        options.preallocationMax = preallocationMax
        let known = isNotingZxids ? KnownZxids(beside: directories.snapshots, in: fileSystem) : nil
        self.log = TransactionLog(
            in: directories.logs, of: fileSystem, options: options, known: known)
    }

    var queuedCount: Int { queue.count }

    /// Writes and syncs the first `count` queued entries, like the log thread.
    func sync(_ count: Int) throws(StorageError) -> Zxid? {
        fileSystem.activity = .logging
        defer { fileSystem.activity = nil }
        var last: Zxid?
        for element in queue.prefix(count) {
            if let entry = element {
                log.append(entry)
                last = entry.zxid
            } else {
                try log.roll()
            }
        }
        queue.removeFirst(min(count, queue.count))
        try log.commit()
        if let last { durable = last }
        nameSnapshots()
        return last
    }

    /// Extends the log file in advance, while no client waits.
    func prepareAhead() throws(StorageError) {
        fileSystem.activity = .preallocating
        defer { fileSystem.activity = nil }
        try log.prepareAhead()
    }

    func takeUnreportedChunks() -> Int {
        defer { unreportedChunks = 0 }
        return unreportedChunks
    }

    /// The state of the disk for the packet checker.
    var checked: PacketChecker.Disk {
        let (fileSystem, directories) = (fileSystem, directories)
        return PacketChecker.Disk(
            acceptedEpoch: acceptedEpoch, currentEpoch: currentEpoch, formerEpoch: formerEpoch,
            last: durable,
            probe: {
                // This closure is called often, and usually the whole disk is durable.
                if fileSystem.isDurable { return nil }
                return fileSystem.undurable(in: directories.logs, ["log."])
                    ?? fileSystem.undurable(
                        in: directories.snapshots, ["acceptedEpoch", "currentEpoch"])
            })
    }

    func append(_ entries: [LogEntry]) {
        checker?.appended(server, entries)
        slips?.witness.logged(entries)
        takenBackTo = nil
        queue += entries
    }

    func flush() throws(StorageError) {
        _ = try sync(queue.count)
        try prepareAhead()
    }

    func recover(into sink: inout DatabaseLoader) throws(StorageError) -> RecoveryReport {
        fileSystem.activity = .recovering
        defer { fileSystem.activity = nil }
        log.reset()
        var options = RecoveryOptions()
        options.recentCountMax = 20
        options.isCreatingDatabase = isNew
        options.isNotingZxids = isNotingZxids
        options.keepsTornEnds = true
        let report: RecoveryReport
        do throws(StorageError) {
            report = try Recovery.run(directories, in: fileSystem, options: options, into: &sink)
        } catch {
            if error.lacksHistory {
                (lacksHistory, loss, takenBackTo) = (true, durable, nil)
                durable = .none
            }
            throw error
        }
        checker?.recovered(server, report.recent, last: report.lastZxid, durable: durable)
        if let takenBackTo { checker?.tookBack(server, to: takenBackTo, last: report.lastZxid) }
        takenBackTo = nil
        durable = report.lastZxid
        return report
    }

    /// Returns once what was durable when a recovery found that files are gone.
    func takeLoss() -> Zxid? { loss.take() }

    func origin() throws(StorageError) -> EpochFiles.Origin { try epochs.origin() }

    func startEpochs(lastZxid: Zxid, isOnlyVoter: Bool) throws(StorageError) -> EpochFiles.Epochs {
        fileSystem.activity = .promising
        defer { fileSystem.activity = nil }
        let found = try epochs.start(lastZxid: lastZxid, isOnlyVoter: isOnlyVoter)
        acceptedEpoch = found.accepted
        currentEpoch = found.current
        checker?.started(server, found)
        return found
    }

    func truncate(to zxid: Zxid, keepsFormer: Bool) throws(StorageError) -> TruncationOutcome {
        if keepsFormer { slips?.willKeepWithoutProof(server) }
        fileSystem.activity = .truncating
        defer { fileSystem.activity = nil }
        log.reset()
        // A crash can interrupt the truncation, so expect only the shorter history.
        let before = durable
        durable = min(durable, zxid)
        let outcome = try directories.truncateHistory(
            to: zxid, keepsFormer: keepsFormer, in: fileSystem)
        switch outcome {
        case .truncated:
            truncationCount += 1
            takenBackTo = zxid
            durable = zxid
        case .needsSnapshot:
            refusedTruncationCount += 1
            durable = before
        }
        return outcome
    }

    func persist(acceptedEpoch: Epoch) throws(StorageError) {
        fileSystem.activity = .promising
        defer { fileSystem.activity = nil }
        try epochs.writeAccepted(acceptedEpoch)
        self.acceptedEpoch = acceptedEpoch
        checker?.persisted(server, accepted: acceptedEpoch)
    }

    func persist(firstEpoch: Epoch) throws(StorageError) { try epochs.writeFirst(firstEpoch) }

    func persist(_ founding: Founding) throws(StorageError) {
        try FoundingFile(directories, in: fileSystem).write(founding)
    }

    func memberLists() throws(StorageError) -> [UInt8] {
        try MemberListsFile(directories, in: fileSystem).read()
    }

    func persist(memberLists: [UInt8]) throws(StorageError) {
        fileSystem.activity = .promising
        defer { fileSystem.activity = nil }
        try MemberListsFile(directories, in: fileSystem).write(memberLists)
    }

    func persist(currentEpoch: Epoch) throws(StorageError) {
        fileSystem.activity = .promising
        defer { fileSystem.activity = nil }
        try epochs.writeCurrent(currentEpoch)
        formerEpoch = self.currentEpoch
        self.currentEpoch = currentEpoch
        checker?.persisted(server, current: currentEpoch)
    }

    func storedMarks() throws(StorageError) -> EpochMarksFile.Content? {
        try EpochMarksFile(directories, in: fileSystem).read()
    }

    func persist(_ marks: EpochMarksFile.Content) throws(StorageError) {
        try EpochMarksFile(directories, in: fileSystem).write(marks)
    }

    func rejection() throws(StorageError) -> FormerHistory.Label? { try epochs.rejection.read() }

    func persist(rejection: FormerHistory.Label) throws(StorageError) {
        checker?.setAside(server, as: rejection)
        try epochs.rejection.write(rejection)
    }

    // MARK: Reading the log for learners

    /// A part of the log for a learner.
    ///
    /// Its files are opened by the first read.
    final class Reading {
        let start: Zxid
        let end: Zxid
        let bytesMax: Int64
        fileprivate var range: LogRange?

        init(after start: Zxid, through end: Zxid, bytesMax: Int64) {
            self.start = start
            self.end = end
            self.bytesMax = bytesMax
        }
    }

    /// The parts of the log that learners are reading.
    var readings: [LinkID: Reading] = [:]

    /// Returns the next entries of a part of the log, and whether they are the last ones.
    func read(
        _ reading: Reading, bytesMax: Int
    ) throws(LogRange.Refusal) -> (entries: [LogEntry], isLast: Bool) {
        if reading.range == nil {
            reading.range = try LogRange(
                after: reading.start, through: reading.end, bytesMax: reading.bytesMax,
                in: directories, of: fileSystem)
        }
        let entries = try reading.range?.next(bytesMax: bytesMax) ?? []
        return (entries, reading.range?.isComplete ?? true)
    }

    /// Removes snapshots and logs that no start needs, like the background thread of the server.
    func purge() {
        fileSystem.activity = .purging
        defer { fileSystem.activity = nil }
        _ = try? Purge.run(directories, keeping: 3, in: fileSystem)
    }

    func rollLog() { queue.append(nil) }

    // MARK: Snapshots

    /// The number of snapshots above which old ones are removed.
    ///
    /// Each snapshot contains the whole tree. Without the limit, the size of the disks would grow
    /// with the square of the written data.
    static let snapshotCountMax = 8

    private func purgeIfMany() {
        if fileSystem.fileCount(.snapshot) > SimulatedReplicaDisk.snapshotCountMax { purge() }
    }

    /// A reference to a writer, which cannot be copied.
    private final class SnapshotBox {
        var writer: SnapshotFileWriter?
    }

    /// Writes a complete snapshot, independent of the current one.
    func takeSnapshot(_ image: (zxid: Zxid, body: [UInt8], trailer: SnapshotTrailer)) {
        fileSystem.activity = .snapshotting
        defer { fileSystem.activity = nil }
        guard
            var writer = try? SnapshotFileWriter(
                image.zxid, in: directories.snapshots, of: fileSystem)
        else { return }
        guard (try? writer.append(image.body)) != nil else { return writer.abandon() }
        _ = try? writer.finish(image.trailer)
        purgeIfMany()
    }

    func beginSnapshot(_ zxid: Zxid, _ parts: [[UInt8]], marks: [UInt8]?) {
        fileSystem.activity = .snapshotting
        defer { fileSystem.activity = nil }
        snapshot = SnapshotBox()
        if let marks { try? persist(.init(snapshot: zxid, marks: marks)) }
        snapshot.writer = try? SnapshotFileWriter(
            zxid, in: directories.snapshots, of: fileSystem)
        try? snapshot.writer?.append(Array(parts.joined()))
    }

    func writeSnapshot(_ chunk: [UInt8]) {
        fileSystem.activity = .snapshotting
        defer { fileSystem.activity = nil }
        try? snapshot.writer?.append(chunk)
        unreportedChunks += 1
    }

    func finishSnapshot(_ trailer: SnapshotTrailer) {
        unnamed.append((snapshot, trailer))
        snapshot = SnapshotBox()
        nameSnapshots()
    }

    private func nameSnapshots() {
        // Without the list of zxids, any order must be safe.
        guard !isNotingZxids || !queue.contains(where: { $0 == nil }) else { return }
        fileSystem.activity = .snapshotting
        defer { fileSystem.activity = nil }
        for (box, trailer) in exchange(&unnamed, with: []) {
            guard let writer = box.writer.take() else { continue }
            _ = try? writer.finish(trailer)
            purgeIfMany()
        }
    }

    func abandonSnapshot() {
        fileSystem.activity = .snapshotting
        defer { fileSystem.activity = nil }
        guard let writer = snapshot.writer.take() else { return }
        writer.abandon()
    }

    func saveSnapshot(
        _ zxid: Zxid, body: SnapshotBody, trailer: SnapshotTrailer, marks: [UInt8]?,
        keepingFormerAs label: FormerHistory.Label?
    ) throws(StorageError) -> FormerHistory? {
        try flush()
        if label?.kind == .cut { slips?.willKeepWithoutProof(server) }
        fileSystem.activity = .saving
        defer { fileSystem.activity = nil }
        log.reset()
        takenBackTo = nil
        durable = min(durable, zxid)
        if let label { checker?.setAside(server, as: label) }
        let former = try directories.replaceHistory(
            keepingFormerAs: label, marks: marks, in: fileSystem, isNotingZxid: isNotingZxids
        ) { () throws(StorageError) in
            var writer = try SnapshotFileWriter(zxid, in: directories.snapshots, of: fileSystem)
            for slice in body { try writer.append(slice) }
            return try writer.finish(trailer)
        }
        durable = zxid
        savedCount += 1
        return former
    }

    /// Writes the mark durably: a file that is never synced would slow down the check of each packet.
    func mark(committed zxid: Zxid) {
        let path = CommitMark(directories, in: fileSystem).path
        fileSystem.rearrange([path: nil])
        fileSystem.install(CommitMark.content(zxid), at: path)
    }

    func sizes() -> (data: Int64, log: Int64) { (0, 0) }
}
