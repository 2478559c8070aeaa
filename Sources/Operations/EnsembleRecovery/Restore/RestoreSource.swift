import AviaryRecords
import Backups
import DataHistory
import Ensembles
import Formats
import Messages
import ServerHosts
import Specs
import Storage
import SystemCalls

/// The files from which `aviary restore` reads, and their way to a moment.
struct RestoreSource {
    /// The path, or the server, as the user knows it.
    let name: String
    /// The identity of the ensemble that has written the files; nil if they do not name it.
    let ensemble: String?
    private(set) var restoration: Restoration
    /// Up to when a backup has all writes; nil for other files, and if the moment is before that.
    private(set) var backupEnd: Int64?
    private var notes: [Message] = []

    /// Reads a backup, a data directory, a configuration, or one file.
    init(_ path: String, to moment: Moment?, _ output: RecoveryOutput) throws {
        let backup = try BackupFolder(path, in: output.reading(POSIXFileSystem()))
        guard !backup.parts.isEmpty else {
            let place = try DataPlace.findSome(path, in: output.reading(POSIXFileSystem()))
            // Errors below can have this cause, so the note comes first.
            if place.logs.isEmpty {
                output.note(
                    "there is no log in \(place.name), only snapshots. If the server has a "
                        ++ "dataLogDir, name its zoo.cfg")
            }
            try self.init(place, named: path, of: place.ensemble, to: moment)
            return
        }
        let way = try backup.way(to: moment)
        let identity = BackupFolder.ensemble(of: path, in: POSIXFileSystem())
        try self.init(way.place, named: path, of: identity ?? way.place.ensemble, to: way.moment)
        restoration.latestEpoch = backup.latestEpoch
        guard restoration.leftOutCount == 0, moment != .zxid(restoration.target) else { return }
        // The status file can be older than the logs.
        let complete = BackupStatus(of: path)?.complete
        let end = max(complete ?? 0, restoration.time ?? 0)
        if case .time(let time)? = moment {
            guard time > end else { return }
            if complete != nil {
                notes.append("The backup has nothing from after \(HistoryText.time(end))")
            }
        }
        backupEnd = end
    }

    private init(_ place: DataPlace, named name: String, of ensemble: String?, to moment: Moment?)
        throws
    {
        self.name = name
        self.ensemble = ensemble
        restoration = try Restoration(place, to: moment)
    }

    /// Reads what a restore or a server has set aside on the servers; nil if `path` does not name that.
    static func former(
        _ path: String, of found: ManagedEnsemble, to moment: Moment?, _ output: RecoveryOutput
    ) -> RestoreSource? {
        let above = FormerHistory.Label(path: path) == nil ? "" : "version-2/"
        let name = above + (path.split(separator: "/").last ?? "")
        let named = found.servers.filter { path.hasPrefix($0.dataDirectory + "/") }
        let sources = (named.isEmpty ? found.servers : named).compactMap {
            files -> RestoreSource? in
            let (folder, fileSystem) = (
                "\(files.dataDirectory)/\(name)", output.reading(files.fileSystem)
            )
            do {
                guard try fileSystem.exists(folder) else { return nil }
                var place = try DataPlace(at: folder, in: fileSystem)
                if let logs = files.server.dataLogDir {
                    place.logs = try DataFile.list(.log, in: "\(logs)/\(name)", of: fileSystem)
                }
                return try RestoreSource(
                    place, named: "\(name) of server \(files.server.id)", of: place.ensemble,
                    to: moment
                )
            } catch {
                output.note(
                    "server \(files.server.id) is left out: "
                        ++ LauncherError(describing: error).message)
                return nil
            }
        }
        return sources.max { $0.restoration.target < $1.restoration.target }
    }

    /// Chooses the files if the user has named none; without a moment, only a backup counts.
    static func known(to found: ManagedEnsemble, _ moment: Moment?, _ output: RecoveryOutput) throws
        -> RestoreSource
    {
        if let path = found.spec.backup?.folder {
            if moment == nil, FileStatus(path) == nil, let other = found.backupReport?.elsewhere {
                throw LauncherError(
                    "the backup is in \(path) on \(other). Restore on that machine, or copy it here"
                )
            }
            // On a new machine, the ensemble is empty, and the backup is that of the lost one.
            let owner = BackupFolder.ensemble(of: path, in: POSIXFileSystem())
            let isForeign = owner != nil && owner != found.state.identity
            if moment == nil || isForeign && !found.mayHaveZnodes(output) {
                return try RestoreSource(path, to: moment, output)
            }
        }
        guard moment != nil || !found.state.backups.isEmpty else {
            throw LauncherError(
                .misused,
                "no backup folder of \(found.folder.name) is known. Name a backup or a data directory; "
                    + "or, for the files of its servers, --to MOMENT")
        }
        return try RestoreSource(bestOf: found, to: moment, output)
    }

    /// Chooses, among the servers and backups of an ensemble, the files that come nearest to a moment.
    private init(bestOf found: ManagedEnsemble, to moment: Moment?, _ output: RecoveryOutput) throws
    {
        var sources: [RestoreSource] = []
        var problems: [Message] = []
        func attempt(_ name: String, _ read: () throws -> RestoreSource) {
            do {
                let source = try read()
                if !source.isForeign(to: found.state) { sources.append(source) }
            } catch {
                problems.append("\n  \(name): \(LauncherError(describing: error))")
            }
        }
        for files in found.servers where moment != nil && files.host.problem == nil {
            let name = "server \(files.server.id)"
            attempt(name) {
                let place = try files.dataPlace(output)
                return try RestoreSource(place, named: name, of: place.ensemble, to: moment)
            }
        }
        let earlier = (found.spec.backup?.folder.map(EarlierBackups.all) ?? []).filter {
            BackupFolder.ensemble(of: $0, in: POSIXFileSystem()).map(
                found.state.identities.contains) == true
        }
        for path in found.state.backups + earlier {
            attempt("the backup") { try RestoreSource(path, to: moment, output) }
        }
        guard let best = sources.max(by: { $0.restoration.target < $1.restoration.target }) else {
            throw LauncherError(
                "no files of \(found.folder.name) lead to that moment. Name others: "
                    ++ "\(run: .restore, "FOLDER", "--to", "…")" ++ problems.joined(separator: ""))
        }
        self = best
        if !problems.isEmpty {
            notes.append("These files are left out:" ++ problems.joined(separator: ""))
        }
    }

    /// Whether the files are known to be those of another ensemble.
    func isForeign(to state: EnsembleState) -> Bool {
        guard let ensemble, state.identity != nil else { return false }
        return !state.identities.contains(ensemble)
    }

    /// Returns the line that names both ensembles.
    func heading(target: String) -> Message {
        let owner = ensemble.map { "ensemble \($0)" } ?? "the files do not name their ensemble"
        return "From \(name) (\(owner)) to \(target)."
    }

    /// What the user must know of a history that is not exactly that of a moment.
    var partialWarning: String? {
        restoration.partlyThrough.map { end in
            "A part of the later ones, up to \(end), stays: the snapshot has them, and the log is "
                + "damaged or missing. Of a write to several znodes, some may be missing."
        }
    }

    /// Returns what a restore keeps and what it loses; `later` are writes that these files lack.
    func account(_ later: LaterWrites = LaterWrites()) -> Message {
        let time = restoration.time.map { " of \(HistoryText.time($0))" } ?? ""
        var lines: [Message] = ["The last transaction is \(restoration.target)\(time)."]
        if let partialWarning { lines.append(Message(partialWarning)) }
        let lost = restoration.leftOutCount + later.count
        if lost > 0 {
            let end = max(restoration.end, later.last)
            let known = Set(restoration.changed)
            let changed =
                restoration.changed + later.changed.filter { !known.contains($0) }
            lines.append(
                "\(lost.counted("later transaction")), up to \(end), will be lost. "
                    ++ (changed.isEmpty ? "They change no znode." : "They concern:"))
            lines += changed.prefix(20).map { "  \(HistoryText.line($0.bytes))" }
            if changed.count > 20 {
                lines.append("  and \((changed.count - 20).counted("further znode"))")
            }
        }
        return lines.joined(separator: "\n")
    }

    /// Says what the user must know about the files.
    func tell(about moment: Moment?, _ output: RecoveryOutput) {
        notes.forEach(output.note)
        if case .zxid(let zxid)? = moment, zxid > restoration.end {
            output.note("\(name) has nothing from after \(restoration.end)")
        }
        if restoration.beginsEmpty {
            output.note(
                "there is no snapshot in \(name). The logs begin with the first transaction, so the "
                    ++ "history begins with an empty tree")
        }
        let end = restoration.partlyThrough == nil ? ". This moment does not need it" : ""
        for error in restoration.damage {
            let damage = DamageSearch.located(error, in: POSIXFileSystem())
            let place = damage.offset.map { " at offset \($0)" } ?? ""
            output.note("\(damage.path) is damaged\(place): \(damage.message)\(end)")
        }
        if let warning = restoration.clock.warning { output.note(Message(warning)) }
    }
}

extension ServerFolder {
    /// Lists the logs and snapshots of the server.
    func dataPlace(_ output: RecoveryOutput) throws -> DataPlace {
        try DataPlace(
            DataDirectories(data: dataDirectory, dataLog: server.dataLogDir),
            in: output.reading(fileSystem))
    }
}

extension ManagedEnsemble {
    /// Whether a server has znodes of clients, or files that cannot be read and may have some.
    func mayHaveZnodes(_ output: RecoveryOutput) -> Bool {
        servers.contains { files in
            guard files.host.problem == nil, let place = try? files.dataPlace(output) else {
                return true
            }
            if place.logs.isEmpty, place.snapshots.isEmpty { return false }
            return (try? Restoration(place, to: nil).hasZnodes()) ?? true
        }
    }
}
