import ArgumentParser
import AviaryClient
import AviaryRecords
import DataHistory
import EnsemblePlan
import Ensembles
import Formats
import Messages
import ServerHosts
import Specs
import Storage
import TreeFiles

/// The verb `aviary restore [DATA] [--to MOMENT] [--into DIR]… [--path ZNODE] [--plan]`.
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
        help: """
            The folder of a backup, a server's data directory or a copy of it, a zoo.cfg, or a \
            snapshot. Default: the ensemble's own files and backups.
            """,
        completion: .directory)
    var data: String?

    @Option(
        name: .long,
        help: """
            The zxid (0x…), time (2026-12-23T06:17, UTC) or age (10m) to go back to. Default: the \
            end.
            """, transform: Moment.option)
    var to: Moment?

    @Option(name: .long, help: "A data directory without data (repeatable).")
    var into: [String] = []

    @Option(name: .long, help: "Bring back only this znode and all below it, while clients go on.")
    var path: String?

    @Flag(name: .customLong("plan"), help: "Show what would be lost, and change nothing.")
    var isOnlyPlanned = false

    @Flag(name: .long, help: "Allow the data of another ensemble to replace data of this one.")
    var otherEnsemble = false

    @OptionGroup var seen: SeenOptions
    @OptionGroup var client: ClientOptions

    private var ensemble: EnsembleOptions { client.ensemble }

    func validate() throws {
        if data == nil, to == nil || client.server != nil {
            throw ValidationError(
                "name a backup or a data directory; or, for an ensemble of this machine, --to MOMENT"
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
            let source = try find()
            var restoration = source.restoration
            // All servers need the same history, to the last byte.
            let now = Int64(MachineProbe.time * 1000)
            let restored = RestoredEpochs(in: ensemble.place.home, at: now)
            restoration.latestEpoch = max(restoration.latestEpoch, seen.epoch)
            restoration.epochOfOthers = restored.latest
            // From here on, nothing may end this early, also not a reader that has seen enough.
            if into.isEmpty, let found = try? ensemble.find() {
                if !isOnlyPlanned { try found.folder.requireRecovered() }
                Program.showAndGoOn(source.heading(target: found.folder.title))
                let isForeign = source.isForeign(to: found.folder)
                // The zxids of two ensembles have nothing to do with each other.
                let later = isForeign ? nil : later(than: restoration, in: found)
                Program.showAndGoOn(account(of: restoration, later))
                if isForeign || source.ensemble == nil, found.mayHaveZnodes {
                    Program.showAndGoOn("All present data of \(found.folder.name) is replaced.")
                    try requireConsent(source, found.folder)
                }
            } else {
                Program.showAndGoOn(account(of: restoration, nil))
            }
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
            Program.note(LauncherError(describing: error))
        }
    }

    /// Finds the way to the moment.
    private func find() throws -> RestoreSource {
        do {
            let source: RestoreSource
            if let data {
                source = try RestoreSource(data, to: to)
            } else {
                source = try RestoreSource(bestOf: ensemble.find(), to: to ?? .time(.max))
            }
            source.tell(about: to)
            return source
        } catch let error as StorageError {
            // Such an error has nothing to do with the rights of the user.
            guard error.code == .notFound else { throw error }
            throw LauncherError("\(error.path) \(error.message)")
        }
    }

    /// Refuses the data of another ensemble for one that has data, unless the user has allowed it.
    private func requireConsent(_ source: RestoreSource, _ folder: EnsembleFolder) throws {
        guard source.isForeign(to: folder), !otherEnsemble else { return }
        let text =
            "\(source.name) belongs to another ensemble, \(source.ensemble ?? ""), and "
            + "\(folder.name) has data of its own. Choose the right ensemble with --ensemble NAME. "
            + "To replace the data of \(folder.name) nevertheless, add --other-ensemble"
        guard isOnlyPlanned else { throw LauncherError(text) }
        Program.note(text)
    }

    /// Returns what the servers of the ensemble have, and the files of the history do not.
    private func later(than restoration: Restoration, in found: ManagedEnsemble) -> LaterWrites {
        var writes = LaterWrites()
        for files in found.servers where files.site.problem == nil {
            // Damage is no reason to hide what can be read.
            try? writes.read(files.dataPlace(), after: restoration.end)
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
                + "damaged or missing. Of a write to several znodes, some may be missing."
        }
    }

    /// Gives all servers of a stopped ensemble the restored data.
    private func restoreEnsemble(_ restoration: Restoration) throws {
        var found = try ensemble.find()
        let name = found.folder.name
        let now = Int64(MachineProbe.time * 1000)
        var former = "before-restore-\(now / 1000)"
        // No other command starts a server meanwhile.
        try found.exclusively(for: "restore") { found in
            try found.folder.requireRecovered()
            guard found.isStopped else {
                throw LauncherError(
                    .failed,
                    "\(name) runs. Stop it first: aviary down --ensemble \(name). Or restore into new "
                        + "directories: --into DIR")
            }
            former = found.freeName(former)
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

extension ManagedEnsemble {
    /// Returns the name, with a number after it if the directory of a server has it already.
    fileprivate func freeName(_ name: String) -> String {
        let taken = servers.flatMap { (try? $0.fileSystem.list($0.dataDirectory)) ?? [] }
        var (free, number) = (name, 2)
        while taken.contains(free) { (free, number) = ("\(name)-\(number)", number + 1) }
        return free
    }
}

extension EnsembleFolder {
    /// The ensemble with its identity, which tells two of one name apart.
    fileprivate var title: String { "ensemble \(identity ?? name)" }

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
                throw LauncherError(
                    .misused,
                    "leave out the path after --server: --path is the whole path")
            }
            let source = try find()
            let restoration = source.restoration
            let folder = client.ownFolder
            Program.note(source.heading(target: folder?.title ?? client.server ?? "localhost:2181"))
            if let folder, source.isForeign(to: folder),
                try await session.getChildren(.root).children.contains(where: { $0 != "zookeeper" })
            {
                try requireConsent(source, folder)
            }
            let time = restoration.time.map { " of \(HistoryText.time($0))" } ?? ""
            if let part = part(of: restoration) { Program.note(part) }
            let past = try restoration.znodes(below: top) {
                ReadingLine.show("collecting", detail: ", \($0) znodes so far")
            }
            let requests = ZnodeRequests(session, chroot: chroot)
            let way = SubtreeReturn(top, to: past, through: requests)
            let plan = try await way.plan {
                ReadingLine.show("comparing", detail: ", \($0) znodes so far")
            }
            guard !past.isEmpty || !plan.changes.isEmpty else {
                throw LauncherError("there is no znode \(top), neither then nor now")
            }
            for change in plan.changes { Program.showAndGoOn(change.text) }
            for path in plan.left {
                Program.showAndGoOn("= \(path) stays: a session uses it")
            }
            let count = plan.changes.count.counted("change")
            let moment = "\(restoration.target)\(time)"
            guard !isOnlyPlanned, !plan.changes.isEmpty || !plan.counters.isEmpty else {
                SequenceCounter.tell(plan.counters, "must be raised", note: Program.note)
                return Program.note("\(top) as it was at \(moment): \(count)")
            }
            let result: SubtreeReturn.Result
            let low: [SequenceCounter]
            do {
                result = try await way.perform(plan) {
                    ReadingLine.show("changing", detail: ", \($0) of \(count)")
                }
                low = try await requests.raise(plan.counters, note: Program.note)
            } catch {
                throw Unfinished(state: "\(top) is only partly restored", cause: error)
            }
            try conclude(top, at: moment, result, low)
        }
    }

    /// Says how far the subtree is back; throws if programs cannot go on with it as before.
    private func conclude(
        _ top: Path, at moment: String, _ result: SubtreeReturn.Result, _ low: [SequenceCounter]
    ) throws {
        let queue = low.first(where: \.hasNumberedChildren)
        let state = result.conflicts.isEmpty && queue == nil ? "as it was at" : "partly restored to"
        Program.note("\(top) is \(state) \(moment): \(result.changes.counted("change"))")
        if result.changes > 0 { Program.note(ZnodeRequests.noteOnNewStats) }
        if !result.conflicts.isEmpty {
            let paths = result.conflicts.prefix(20).map(\.description).joined(separator: "\n  ")
            throw LauncherError(
                "\(result.conflicts.count.counted("znode")) stayed, because others changed them "
                    + "meanwhile. The same command with --plan shows the difference:\n  \(paths)")
        }
        guard let queue else { return }
        throw LauncherError(
            "the children of \(queue.path) are back, but new ones would come before them. Let the "
                + "consumers take them before the producers start, or restore the whole ensemble, "
                + "which keeps all counters")
    }
}
