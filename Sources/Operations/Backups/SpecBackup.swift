internal import DataHistory
internal import Dispatch
package import Ensembles
internal import Formats
package import Messages
internal import ServerHosts
internal import Specs
internal import Storage
internal import SystemCalls

/// The process that runs the backup of a spec, and reports on it to the launcher and to the servers.
package final class SpecBackup {
    private let folder: EnsembleFolder
    private var report: BackupReport
    private var nextReport = 0.0
    private var hasClaimed = false
    /// The writing of each server's note; a host that is away must not delay the others.
    private var writers: [Int: (queue: DispatchQueue, group: DispatchGroup)] = [:]

    private init(_ folder: EnsembleFolder, _ report: BackupReport) {
        (self.folder, self.report) = (folder, report)
        self.report.writer = OwnProcess.id
    }

    /// Runs until the key changes, or until `isOver`, which waits for some time, returns true.
    ///
    /// It returns at once if another process runs this backup, or if the ensemble is stopped.
    package static func run(
        _ ensemble: ManagedEnsemble, of source: BackupSource,
        say: @escaping @Sendable (Message) -> Void, until isOver: (Duration) async -> Bool
    ) async throws {
        let folder = ensemble.folder
        // `down` stops the servers and then the owner of the lock. So in this order, no backup is left.
        let lock = try FileLock(folder.backupLockPath, note: "\(OwnProcess.id)\n", seconds: 0.3)
        defer { lock?.release() }
        let present = try ManagedEnsemble(folder)
        guard lock != nil, !present.isStopped, let spec = present.spec.backup,
            let report = present.ownBackupReport
        else { return }
        let own = SpecBackup(folder, report)
        var job = BackupJob(of: source)
        (job.directory, job.command) = (spec.folder, spec.command)
        job.keep = BackupSpec.milliseconds(spec.keep).map { (spec.keep ?? "", $0) }
        job.rotate = BackupSpec.milliseconds(spec.rotate)
        job.trial = BackupSpec.milliseconds(spec.trial ?? "1h")
        job.report = own.take
        defer { own.finish() }
        do {
            let home = EnsembleHome(folder.home)
            if let path = spec.folder, present.state.identity != nil,
                let handover = BackupHandover(path, to: present.state.identities, in: home)
            {
                say("\(HistoryText.time(WallClock.milliseconds())) \(try handover.perform())")
            }
            try await job.run(
                advise: { _ in },
                say: { say("\(HistoryText.time(WallClock.milliseconds())) \($0)") },
                until: { time in
                    if folder.store.isGone { return true }
                    if let now = try? folder.state.spec, now.backup != spec { return true }
                    return await isOver(time)
                })
            own.report.problem = nil
        } catch {
            own.report.problem = LauncherError(describing: error).message.plainText
            throw error
        }
    }

    private func take(_ status: BackupStatus, delivered: Int64?) {
        report.complete = delivered ?? report.complete
        report.problem = status.problem ?? status.command
        report.trial = status.trial ?? report.trial
        let isUploading =
            report.problem == nil && delivered ?? 0 < report.time
            && status.behind(at: status.written) ?? .max <= BackupStatus.behindMax
        report.hasCommandFailed = status.command != nil
        report.isCopying = status.isCopying || isUploading
        guard MonotonicClock.seconds() >= nextReport else { return }
        nextReport = MonotonicClock.seconds() + 1
        do {
            // The other machines must know that their backups are the older ones now.
            if !hasClaimed, let delivered, delivered >= report.time {
                if try folder.state.spec?.runtime == .ssh {
                    try BackupSite.claim(report.folder, for: folder, at: delivered)
                }
                hasClaimed = true
            }
        } catch {
            report.problem =
                "\(RecordCopy.complaint): \(LauncherError(describing: error).description)"
        }
        publish()
    }

    private func finish() {
        (report.hasCommandFailed, report.isCopying) = (false, false)
        publish()
        let end = DispatchTime.now() + .seconds(5)
        for writer in writers.values { _ = writer.group.wait(timeout: end) }
        try? ManagedEnsemble(folder).forgetRemovedBackup()
    }

    private func publish() {
        guard let spec = try? folder.state.spec, spec.backup != nil else { return }
        LauncherFile.writeNote(
            report.file.text + "\n", to: folder.backupReportPath, POSIXFileSystem())
        for server in ServerFolder.all(of: spec, in: folder.path) {
            let id = server.server.id
            let writer = writers[id] ?? (DispatchQueue(label: "note"), DispatchGroup())
            writers[id] = writer
            guard writer.group.wait(timeout: .now()) == .success else { continue }
            let path = server.dataDirectory + "/" + BackupReport.noteName
            writer.queue.async(group: writer.group) {
                [note = report.note, files = server.fileSystem] in
                LauncherFile.writeNote(note, to: path, files)
            }
        }
    }
}
