package import AviaryRecords
import Backups
package import DataHistory
package import Ensembles
import Formats
internal import Messages
internal import Specs
package import Storage
internal import SystemCalls

/// Brings back a past moment: chooses the files and the epoch, and says what is lost.
///
/// If the program is killed before `ManagedEnsemble.restore`, no data has changed.
/// ManagedEnsemble+Restore.swift says what happens later.
package struct EnsembleRestore {
    /// The files that the user has named; nil for the ensemble's own files and backups.
    package var data: String?
    /// The moment; nil for the end.
    package var moment: Moment?
    package var isOnlyPlanned = false
    /// Whether the data of another ensemble may replace data of this one.
    package var allowsOtherEnsemble = false

    private static let sessionNote: Message =
        "All sessions expire, and their ephemeral znodes are deleted."

    private let home: EnsembleHome
    let output: RecoveryOutput
    let findEnsemble: () throws -> ManagedEnsemble

    package init(
        in home: EnsembleHome, _ output: RecoveryOutput,
        findEnsemble: @escaping () throws -> ManagedEnsemble
    ) {
        (self.home, self.output, self.findEnsemble) = (home, output, findEnsemble)
    }

    /// Gives all servers of a stopped ensemble the restored data.
    package func replaceData() throws {
        completeInterrupted()
        let source = try findSource()
        var restoration = source.restoration
        restoration.epochOfOthers = RestoredEpochs(in: home, at: WallClock.milliseconds()).latest
        if let found = try isOnlyPlanned ? (try? findEnsemble()) : findEnsemble() {
            try review(source, for: found)
        } else {
            output.show(source.account())
        }
        output.show(EnsembleRestore.sessionNote)
        if isOnlyPlanned { return }
        var found = try findEnsemble()
        let name = found.folder.name
        // All servers need the same history, to the last byte.
        let now = WallClock.milliseconds()
        // No other command starts a server meanwhile.
        let former = try found.exclusively(for: "restore") { found in
            try found.folder.state.requireRecovered()
            guard found.isStopped else {
                throw LauncherError(
                    "\(name) runs. Stop it first: \(run: .down, "--ensemble", name). Or restore "
                        ++ "into new directories: --into DIR")
            }
            let taken = found.servers.flatMap { (try? $0.fileSystem.list($0.dataDirectory)) ?? [] }
            let former = SetAside.freeName("before-restore-\(now / 1000)", among: taken)
            // Clients may have seen later epochs than those in a backup.
            let epochs = found.servers.compactMap(\.currentEpoch).compactMap { Int32(exactly: $0) }
            restoration.latestEpoch = max(restoration.latestEpoch, Epoch(epochs.max() ?? 0))
            try restoration.keepOut(found.state.revoked)
            restoration.reachesAllServers = true
            RestoredEpochs(in: home, at: now)
                .rememberIfPossible(restoration.nextEpoch(at: now), output)
            if source.isForeign(to: found.state) { found.endPartsOfBackups() }
            try found.restore(keepingFormerAs: former) { directories, fileSystem in
                try restoration.write(to: directories, in: fileSystem, at: now)
            }
            // A new ensemble continues the backup that its spec names.
            if source.isForeign(to: found.state), let identity = source.ensemble,
                let own = found.spec.backup?.folder.flatMap(Files.resolved),
                ([own] + EarlierBackups.all(in: own)).contains(Files.resolved(source.name) ?? "")
            {
                try found.folder.store.update { $0.formerIdentities.append(identity) }
            }
            return former
        }
        for files in found.servers {
            output.show("restored server \(files.server.id); its former data is in \(former)")
        }
        output.show("Start the ensemble: \(run: .up, "--ensemble", name)")
    }

    /// Writes the restored data into empty data directories, above an epoch that clients have seen.
    package func write(into paths: [String], above seen: Epoch?) throws {
        let source = try findSource()
        var restoration = source.restoration
        // All servers need the same history, to the last byte.
        let now = WallClock.milliseconds()
        let restored = RestoredEpochs(in: home, at: now)
        restoration.latestEpoch = max(restoration.latestEpoch, seen ?? .zero)
        restoration.epochOfOthers = restored.latest
        output.show(source.account())
        output.show(EnsembleRestore.sessionNote)
        if seen == nil {
            restored.advise(
                for: restoration.epoch(at: now),
                if: "Apache ZooKeeper is to run an ensemble that was restored before", output)
        }
        if isOnlyPlanned { return }
        try restoration.keepOut([])
        restored.rememberIfPossible(restoration.nextEpoch(at: now), output)
        for path in paths {
            let directories = DataDirectories(data: Files.absolute(path))
            try restoration.write(to: directories, in: POSIXFileSystem(), at: now)
            output.show("restored into \(path)")
        }
    }

    /// Writes a moment of a backup for the first server of a new ensemble; returns what it has restored.
    package static func begin(
        _ directories: DataDirectories, from path: String, to moment: Moment?, revoked: Set<String>
    ) throws -> String {
        if moment == nil {
            try BackupHistories.requireOne(
                in: path, of: POSIXFileSystem(), option: "--set restore.from=")
        }
        var notes: [String] = []
        let output = RecoveryOutput(
            show: { _ in }, note: { notes.append($0.plainText) }, reading: { $0 })
        let source = try RestoreSource(path, to: moment, output)
        source.tell(about: moment, output)
        var restoration = source.restoration
        restoration.reachesAllServers = true
        try restoration.keepOut(revoked)
        try restoration.write(to: directories, in: POSIXFileSystem(), at: WallClock.milliseconds())
        let time = restoration.time.map { " of \(HistoryText.time($0))" } ?? ""
        if let warning = source.partialWarning { notes.append(warning) }
        return (["The last transaction is \(restoration.target)\(time)"] + notes).joined(
            separator: ". ")
    }

    /// Finds the files that lead to the moment.
    func findSource() throws -> RestoreSource {
        do {
            let source =
                try (earlierBackup() ?? data).map {
                    try former($0) ?? RestoreSource($0, to: moment, output)
                }
                ?? RestoreSource.known(to: findEnsemble(), moment, output)
            source.tell(about: moment, output)
            return source
        } catch let error as StorageError where error.code == .notFound {
            // Such an error has nothing to do with the rights of the user.
            throw LauncherError("\(error.path) \(error.message)")
        }
    }

    private func former(_ path: String) -> RestoreSource? {
        guard path.contains("before-restore-") || FormerHistory.Label(path: path) != nil,
            FileStatus(path) == nil, let found = try? findEnsemble()
        else { return nil }
        return RestoreSource.former(path, of: found, to: moment, output)
    }

    /// Refuses the data of another ensemble for one that has data, unless the user has allowed it.
    func requireConsent(_ source: RestoreSource, _ state: EnsembleState) throws {
        let folder = state.folder
        guard source.isForeign(to: state), !allowsOtherEnsemble else { return }
        let text =
            "\(source.name) belongs to another ensemble, \(source.ensemble ?? ""), and "
            + "\(folder.name) has data of its own. Choose the right ensemble with --ensemble NAME. "
            + "To replace the data of \(folder.name) nevertheless, add --other-ensemble"
        guard isOnlyPlanned else { throw LauncherError(text) }
        output.note(Message(text))
    }

    /// Refuses a backup that another one has superseded; if the user has named it, this only warns.
    func checkAge(of source: RestoreSource, for found: ManagedEnsemble) throws {
        guard let end = source.backupEnd, found.spec.runtime == .ssh, found.spec.backup != nil,
            !source.isForeign(to: found.state)
        else { return }
        let reach = "\(source.name) has nothing from after \(HistoryText.time(end))"
        // The servers also know of a backup that release 0.2 keeps. This one may have gone on meanwhile.
        let lead = found.backupReach.map {
            $0 - max(end, BackupStatus(of: source.name)?.complete ?? 0)
        }
        var newer = "The servers have reported a newer backup"
        if let site = found.state.backupSite, lead ?? 1 > 0,
            try site.supersedes(source.name, ending: end)
        {
            newer = "Since \(HistoryText.time(site.since)), \(site.host) keeps the backup"
        } else if lead ?? 0 < 60_000 {
            let doubt = "If another machine has run a supervisor since then, it has a newer backup"
            if lead == nil { output.note("\(reach). \(doubt)") }
            return
        }
        let text = "\(reach). \(newer). Restore on the machine that has it, or copy it here"
        guard data == nil, !isOnlyPlanned else { return output.note(Message("warning: " + text)) }
        throw LauncherError(
            "\(text). If it is lost, add this folder to your command: \(ShellWord.quoted(source.name))"
        )
    }

    /// Completes a restore that was interrupted: it may have moved the data that this one reads.
    private func completeInterrupted() {
        guard var found = try? findEnsemble(), let note = found.openRestoreNote else {
            return
        }
        guard !isOnlyPlanned else {
            let name = found.folder.name
            return output.note("a restore of \(name) was interrupted; the next start completes it")
        }
        output.note(note)
        do { try found.exclusively(for: "restore") { try $0.completeRestore() } } catch {
            output.note(LauncherError(describing: error).message)
        }
    }

    /// Says what the ensemble would lose, and refuses what the user has not allowed.
    private func review(_ source: RestoreSource, for found: ManagedEnsemble) throws {
        if !isOnlyPlanned { try found.folder.state.requireRecovered() }
        output.show(source.heading(target: found.state.title))
        try checkAge(of: source, for: found)
        let isForeign = source.isForeign(to: found.state)
        var later = LaterWrites()
        // The zxids of two ensembles have nothing to do with each other.
        for files in found.servers where !isForeign && files.host.problem == nil {
            // Damage is no reason to hide what can be read.
            try? later.read(files.dataPlace(output), after: source.restoration.end)
        }
        output.show(source.account(later))
        guard isForeign || source.ensemble == nil, found.mayHaveZnodes(output) else { return }
        output.show("All present data of \(found.folder.name) is replaced.")
        try requireConsent(source, found.state)
    }
}

extension EnsembleState {
    /// The ensemble with its identity, which tells two of one name apart.
    var title: String { "ensemble \(identity ?? name)" }
}
