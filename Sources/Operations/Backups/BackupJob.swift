internal import Ensembles
internal import Formats
package import Messages
internal import ServerCore
internal import ServerHosts
internal import Specs
internal import Storage
internal import SystemCalls

/// One run of `aviary backup`: prepares the folder, runs the `Backup`, and cleans up.
package struct BackupJob {
    /// The folder of the backup; nil if only `command` keeps it.
    package var directory: String?
    /// How far back every moment can be restored: as the user has written it, and in milliseconds.
    package var keep: (text: String, milliseconds: Int64)?
    /// The command that reads the stream.
    package var command: String?
    /// The times between two streams and between two trial restores, in milliseconds.
    package var rotate: Int64?, trial: Int64?
    /// Whether the job ends as soon as it has the present data.
    package var isSingle = false
    /// How long a single backup waits for a connection, in seconds.
    package var timeout = 60.0
    /// See `Backup.report`; only the backup of a spec has it.
    var report: ((BackupStatus, Int64?) -> Void)?
    private let source: BackupSource

    package init(of source: BackupSource) { self.source = source }

    /// Keeps a `BackupNote` in a file, from which others take the servers' metrics.
    package mutating func report(to path: String) {
        // A backup that has nothing is behind since its first start.
        var note =
            LauncherFile.firstLine(path).flatMap(BackupNote.init)
            ?? BackupNote(complete: WallClock.milliseconds(), tried: 0, hasPassed: true)
        report = { [source] status, delivered in
            note.secret =
                source.besideSecret.flatMap {
                    try? ServerSecret(BackupSource.text($0), file: $0).id
                } ?? 0
            note.complete = delivered ?? note.complete
            if let trial = status.trial {
                (note.tried, note.hasPassed) = (trial.time, trial.problem == nil)
            }
            LauncherFile.writeNote(note.text, to: path, POSIXFileSystem())
        }
    }

    /// Runs until `isOver`, which waits for some time, returns true.
    ///
    /// `advise` gets the commands that restore from this backup, and `say` what happens later.
    package func run(
        advise: (Message) -> Void, say: @escaping @Sendable (Message) -> Void,
        until isOver: (Duration) async -> Bool
    ) async throws {
        let folder = directory.map(Files.absolute) ?? TemporaryBackup.newFolder()
        let files = try BackupFiles(at: folder)
        // A single backup has just seen its data on the servers.
        var isStored = true
        defer { if directory == nil { TemporaryBackup.end(folder, isStored: isStored, say: say) } }
        let backup = try await Backup(to: files, settings, say: say) { [source] in
            try await source.find()
        }
        // Only now is it certain that the folder has no backup of another ensemble.
        let record = RecordCopy(of: source.managedFolder, in: folder, say: say)
        backup.report = report.map(record.adding)
        record.update()
        defer { record.update() }
        defer {
            // `down` waits for the backup of a spec, and then removes the network itself.
            if let container = backup.container, report == nil { source.tidy(container) }
        }
        if isSingle { try await runOnce(backup, in: folder, say: say, until: isOver) }
        // Another ensemble may be the current one when the user needs this.
        let target =
            source.managedName.map { ["--ensemble", $0] } ?? ["--into", "EMPTY_DIRECTORY"]
        func restore(_ word: String) -> Remedy {
            Remedy(.restore, [word, "--to", "TIME"] + target)
        }
        if directory != nil {
            do { try source.remember(folder) } catch {
                say(
                    "a restore finds this backup only by its path: "
                        ++ LauncherError(describing: error).message)
            }
            try? BackupOptions.write(
                [
                    ("--keep", keep?.text), ("--command", command),
                    ("--rotate", rotate.map { "\($0 / 1000)s" }),
                    ("--trial", trial.map { "\($0 / 1000)s" }),
                    ("--credential", source.credential.map(Files.absolute)),
                ], in: folder)
            advise("To restore a moment: \(restore(ShellWord.quoted(folder)))")
        }
        if command != nil {
            advise(
                "To restore from the stream: unpack it with 'tar -x' in an empty folder, then: "
                    ++ "\(restore("FOLDER"))")
        }
        var hasLeftovers = directory == nil
        func removeLeftovers() {
            guard hasLeftovers, backup.watch.isInStep else { return }
            hasLeftovers = false
            TemporaryBackup.removeLeftovers(beside: folder, say: say)
        }
        guard !isSingle else { return removeLeftovers() }
        defer { isStored = backup.stream?.isStored == true }
        try await backup.run { time in
            record.update()
            removeLeftovers()
            return await isOver(time)
        }
        if let loss = backup.stream?.loss {
            throw LauncherError("the last stream was not stored: \(loss)")
        }
    }

    private var settings: Backup.Settings {
        var settings = Backup.Settings()
        settings.command = isSingle ? nil : command
        settings.rotate = rotate ?? BackupSpec.usualInterval(of: command)
        settings.trial = trial
        // The supervisor would start it again, and each start would trust the command and reset the lag.
        settings.givesUp = report == nil
        // Without a folder of the user, only the stream keeps anything.
        settings.keep = directory == nil ? 60_000 : keep?.milliseconds
        settings.clients = { [source] in source.clients(of: $0) }
        settings.hasSecretFile = { [source] in source.besideSecret != nil }
        return settings
    }

    /// Copies the present data, proves it by a trial restore, and only then gives it to the command.
    private func runOnce(
        _ backup: Backup, in folder: String, say: @escaping @Sendable (Message) -> Void,
        until isOver: (Duration) async -> Bool
    ) async throws {
        var end = MonotonicClock.seconds() + timeout
        var isInterrupted = false
        var isComplete: Bool { backup.watch.isInStep && backup.hasBegun }
        try await backup.run { time in
            if backup.watch.isCopying { end += time / .seconds(1) }
            if isComplete || MonotonicClock.seconds() > end { return true }
            isInterrupted = await isOver(time)
            return isInterrupted
        }
        if isInterrupted { throw LauncherError(.interrupted, "interrupted: no backup was made") }
        guard isComplete else {
            let reason = backup.watch.reason ?? "no leader has answered"
            throw LauncherError(.unreachable, "no backup was made: \(reason)")
        }
        let result = TrialRestore(of: folder).perform(reaching: backup.last)
        var status = BackupStatus(of: folder)
        status?.trial = result
        status?.isSingle = true
        status?.write(in: folder)
        guard result.problem == nil else { throw LauncherError(result.text(at: result.time)) }
        say(Message(result.text(at: result.time)))
        if let command, let problem = StreamRun.once(command, of: folder, say: { say(Message($0)) })
        {
            throw LauncherError("the backup was not stored: \(problem)")
        }
    }
}
