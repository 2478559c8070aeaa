import ArgumentParser
import AviaryClient
import AviaryRecords
import DataHistory
import EnsemblePlan
import EnsembleRecovery
import Ensembles
import Formats
import Messages
import ServerHosts
import Specs
import Storage
import TreeFiles

/// The subcommand `aviary restore [DATA] [--to MOMENT] [--into DIR]… [--path ZNODE] [--plan]`.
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
        var restore = EnsembleRestore(in: ensemble.place.home, .terminal) { try ensemble.find() }
        (restore.data, restore.moment) = (data, to)
        (restore.isOnlyPlanned, restore.allowsOtherEnsemble) = (isOnlyPlanned, otherEnsemble)
        if let path { return try await restoreSubtree(Path(path), restore) }
        try Program.run {
            try into.isEmpty ? restore.replaceData() : restore.write(into: into, above: seen.epoch)
        }
    }
}

extension RecoveryOutput {
    /// Prints on the terminal. A reader that has seen enough does not end the program early.
    static var terminal: RecoveryOutput {
        RecoveryOutput(
            show: { Program.showAndGoOn(Program.text($0)) }, note: { Program.note($0) },
            reading: { ShownReading($0) })
    }
}

extension EnsembleFolder {
    /// Says that a restore was interrupted, before something completes it.
    func noteOpenRestore() {
        if let openRestoreNote { Program.note(openRestoreNote) }
    }
}

// One znode of a running ensemble, and all below it.
extension RestoreCommand {
    fileprivate func restoreSubtree(_ top: Path, _ restore: EnsembleRestore) async throws {
        try await client.perform { session, chroot in
            guard chroot.absolute("/") == "/" else {
                throw LauncherError(
                    .misused,
                    "leave out the path after --server: --path is the whole path")
            }
            let source = try restore.findSource()
            let restoration = source.restoration
            let folder = client.ownFolder
            Program.note(source.heading(target: folder?.title ?? client.server ?? "localhost:2181"))
            if let folder, source.isForeign(to: folder),
                try await session.getChildren(.root).children.contains(where: { $0 != "zookeeper" })
            {
                try restore.requireConsent(source, folder)
            }
            let time = restoration.time.map { " of \(HistoryText.time($0))" } ?? ""
            if let part = source.partialWarning { Program.note(part) }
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
