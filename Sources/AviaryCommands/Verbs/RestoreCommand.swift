import ArgumentParser
import AviaryEnsemble
import AviaryRecords
import Backups
import DataHistory
import EnsemblePlan
import ServerHosts
import Specs
import Storage
import TreeFiles

/// The verb `aviary restore DATA [--to MOMENT] [--into DIR]… [--path ZNODE] [--plan]`.
struct RestoreCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore",
        abstract: "Bring back the data of any moment that the files of a server reach.",
        discussion: """
            Without --into, all servers of a stopped ensemble of this machine get the data; what they \
            had stays beside it. With --into, empty data directories get it, one for each new \
            server, also of Apache ZooKeeper. All servers of an ensemble need the same data. With \
            --path, a running ensemble goes on, and only that znode and all below it go back.
            """)

    @Argument(
        help: "The folder of a backup, a server's data directory or a copy of it, or a zoo.cfg.",
        completion: .directory)
    var data: String

    @Option(
        name: .long,
        help: "The zxid (0x…) or time (2026-12-23T06:17, UTC) to go back to. Default: the end.")
    var to: String?

    @Option(name: .long, help: "A data directory without data (repeatable).")
    var into: [String] = []

    @Option(name: .long, help: "Bring back only this znode and all below it, while clients go on.")
    var path: String?

    @Flag(name: .customLong("plan"), help: "Show what would be lost, and change nothing.")
    var isOnlyPlanned = false

    @OptionGroup var seen: SeenOptions
    @OptionGroup var client: ClientOptions

    private var ensemble: EnsembleOptions { client.ensemble }

    func validate() throws {
        if let to, Moment(to) == nil {
            throw ValidationError(
                "--to is a zxid such as 0x100000002, or a time such as 2026-12-23T06:17:05, not \(to)"
            )
        }
        if seen.above != nil, into.isEmpty { throw ValidationError("--above needs --into DIR") }
        guard let path else {
            let words = [client.server, client.credential, client.clientConfiguration]
            guard words.allSatisfy({ $0 == nil }) else {
                throw ValidationError("options for a running ensemble need --path ZNODE")
            }
            return
        }
        guard into.isEmpty else { throw ValidationError("name either --path or --into") }
        let isOfServers = path == "/zookeeper" || path.hasPrefix("/zookeeper/")
        guard try ClientOptions.path(path).isValid, !isOfServers else {
            throw ValidationError("\(path) belongs to the servers")
        }
    }

    func run() async throws {
        if let path { return try await restore(Path(path)) }
        try Program.run {
            if into.isEmpty { settle() }
            var restoration = try find()
            // All servers need the same history, to the last byte.
            let now = Int64(MachineProbe.time * 1000)
            let restored = RestoredEpochs(in: ensemble.place.home, at: now)
            restoration.latestEpoch = max(restoration.latestEpoch, seen.epoch)
            restoration.epochOfOthers = restored.latest
            // From here on, nothing may end this early, also not a reader that has seen enough.
            Program.showAndGoOn(
                account(of: restoration, into.isEmpty ? later(than: restoration) : nil))
            if !into.isEmpty {
                seen.advise(
                    for: restoration.epoch(at: now), restored,
                    if: "Apache ZooKeeper is to run an ensemble that was restored before")
            }
            if isOnlyPlanned { return }
            guard into.isEmpty else {
                restored.rememberIfPossible(restoration.nextEpoch(at: now))
                for path in into {
                    let directories = DataDirectories(data: Program.absolute(path))
                    try restoration.write(to: directories, in: POSIXFileSystem(), at: now)
                    Program.showAndGoOn("restored into \(path)")
                }
                return
            }
            try restoreEnsemble(restoration)
        }
    }

    /// Completes a restore that was interrupted: it may have moved the data that this one reads.
    private func settle() {
        guard var found = try? ensemble.find(), found.folder.hasOpenRestore else { return }
        guard !isOnlyPlanned else {
            let name = found.folder.name
            return Program.note("a restore of \(name) was interrupted; the next start completes it")
        }
        found.folder.noteOpenRestore()
        do { try found.exclusively(for: "restore") { try $0.completeRestore() } } catch {
            Program.note(Complaint(error)?.description ?? String(describing: error))
        }
    }

    /// Finds the way to the moment.
    private func find() throws -> Restoration {
        do {
            let restoration = try way()
            if case .zxid(let zxid)? = to.flatMap({ Moment($0) }), zxid > restoration.end {
                Program.note("\(data) has nothing from after \(restoration.end)")
            }
            let end = restoration.partlyThrough == nil ? ". This moment does not need it" : ""
            for error in restoration.damage {
                let damage = DamageSearch.located(error, in: POSIXFileSystem())
                let place = damage.offset.map { " at offset \($0)" } ?? ""
                Program.note("\(damage.path) is damaged\(place): \(damage.message)\(end)")
            }
            return restoration
        } catch let error as StorageError {
            // Such an error has nothing to do with the rights of the user.
            guard error.code == .notFound else { throw error }
            throw Complaint("\(error.path) \(error.message)")
        }
    }

    private func way() throws -> Restoration {
        let moment = to.flatMap { Moment($0) }
        let backup = try BackupFolder(data, in: ShownReading(POSIXFileSystem()))
        guard backup.parts.isEmpty else {
            let way = try backup.way(to: moment)
            var restoration = try Restoration(way.place, to: way.moment)
            restoration.latestEpoch = backup.latestEpoch
            if case .time(let time)? = moment, let end = BackupStatus(of: data)?.complete,
                time > end
            {
                Program.note("The backup has nothing from after \(HistoryText.time(end))")
            }
            return restoration
        }
        let place = try DataOptions.find(data)
        if place.logs.isEmpty {
            Program.note(
                "there is no log here, only snapshots. If the server has a dataLogDir, name its "
                    + "zoo.cfg instead of the directory")
        }
        return try Restoration(place, to: moment)
    }

    /// Returns what the servers of the ensemble have, and the files of the history do not.
    private func later(than restoration: Restoration) -> LaterWrites? {
        guard let found = try? ensemble.find() else { return nil }
        var writes = LaterWrites()
        for files in found.servers where files.site.problem == nil {
            let directories = DataDirectories(
                data: files.dataDirectory, dataLog: files.server.dataLogDir)
            // Damage is no reason to hide what can be read.
            let place = try? DataPlace(directories, in: ShownReading(files.fileSystem))
            if let place { try? writes.read(place, after: restoration.end) }
        }
        return writes
    }

    private func account(of restoration: Restoration, _ later: LaterWrites?) -> String {
        let time = restoration.time.map { " of \(HistoryText.time($0))" } ?? ""
        var lines = ["The last transaction is \(restoration.target)\(time)."]
        if let part = part(of: restoration) { lines.append(part) }
        let lost = restoration.leftOutCount + (later?.count ?? 0)
        if lost > 0 {
            let end = max(restoration.end, later?.last ?? .zero)
            let known = Set(restoration.changed)
            let changed =
                restoration.changed + (later?.changed ?? []).filter { !known.contains($0) }
            lines.append(
                "\(lost.counted("later transaction")), up to \(end), will be lost. "
                    + (changed.isEmpty ? "They change no znode." : "They concern:"))
            lines += changed.prefix(20).map { "  " + HistoryText.line($0.bytes) }
            if changed.count > 20 { lines.append("  and more: aviary log --data …") }
        }
        return lines.joined(separator: "\n")
    }

    /// Returns what the user must know of a history that is not exactly that of a moment.
    private func part(of restoration: Restoration) -> String? {
        restoration.partlyThrough.map { end in
            "A part of the later ones, up to \(end), stays: the snapshot has them, and the log is "
                + "damaged. Of a write to several znodes, some may be missing."
        }
    }

    /// Gives all servers of a stopped ensemble the restored data.
    private func restoreEnsemble(_ restoration: Restoration) throws {
        var found = try ensemble.find()
        let name = found.folder.name
        let now = Int64(MachineProbe.time * 1000)
        let former = "before-restore-\(now / 1000)"
        // No other command starts a server meanwhile.
        try found.exclusively(for: "restore") { found in
            try found.folder.requireRecovered()
            guard found.isStopped else {
                throw Complaint(
                    "\(name) runs. Stop it first: aviary down --ensemble \(name). Or restore into new "
                        + "directories: --into DIR", .failed)
            }
            // Clients may have seen later epochs than those in a backup.
            let epochs = found.servers.compactMap(\.currentEpoch).compactMap { Int32(exactly: $0) }
            var restoration = restoration
            restoration.latestEpoch = max(restoration.latestEpoch, Epoch(epochs.max() ?? 0))
            restoration.reachesAllServers = true
            RestoredEpochs(in: ensemble.place.home, at: now)
                .rememberIfPossible(restoration.nextEpoch(at: now))
            try found.restore(keepingFormerAs: former) { directories, fileSystem in
                try restoration.write(to: directories, in: fileSystem, at: now)
            }
        }
        for files in found.servers {
            Program.show("restored server \(files.server.id); its former data is in \(former)")
        }
        Program.show("Start the ensemble: aviary up --ensemble \(name)")
    }
}

extension EnsembleFolder {
    /// Says that a restore was interrupted, before something completes it.
    func noteOpenRestore() {
        guard hasOpenRestore else { return }
        Program.note("a restore of \(name) was interrupted; it is completed now")
    }
}

// One znode of a running ensemble, and all below it.
extension RestoreCommand {
    fileprivate func restore(_ top: Path) async throws {
        try await client.perform { session, chroot in
            guard chroot.absolute("/") == "/" else {
                throw Complaint(
                    "leave out the path after --server: --path is the whole path", .misused)
            }
            let restoration = try find()
            let time = restoration.time.map { " of \(HistoryText.time($0))" } ?? ""
            if let part = part(of: restoration) { Program.note(part) }
            let past = try restoration.znodes(below: top) {
                ReadingLine.show("collecting", detail: ", \($0) znodes so far")
            }
            let way = SubtreeReturn(
                top, to: past, through: ZnodeRequests(session, chroot: chroot))
            let plan = try await way.plan {
                ReadingLine.show("comparing", detail: ", \($0) znodes so far")
            }
            guard !past.isEmpty || !plan.changes.isEmpty else {
                throw Complaint("there is no znode \(top), neither then nor now")
            }
            for change in plan.changes { Program.showAndGoOn(change.text) }
            for path in plan.left {
                Program.showAndGoOn("= \(path) stays: a session uses it")
            }
            let count = plan.changes.count.counted("change")
            guard !isOnlyPlanned, !plan.changes.isEmpty else {
                return Program.note("\(top) as it was at \(restoration.target)\(time): \(count)")
            }
            let result = try await way.perform(plan) {
                ReadingLine.show("changing", detail: ", \($0) of \(count)")
            }
            Program.note(
                "\(top) is as it was at \(restoration.target)\(time): "
                    + result.changes.counted("change"))
            guard !result.conflicts.isEmpty else { return }
            let paths = result.conflicts.prefix(20).map(\.description).joined(separator: "\n  ")
            throw Complaint(
                "\(result.conflicts.count.counted("znode")) stayed, because others changed them "
                    + "meanwhile. The same command with --plan shows the difference:\n  \(paths)")
        }
    }
}
