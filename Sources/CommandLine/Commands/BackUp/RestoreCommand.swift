import ArgumentParser
import AviaryRecords
import DataHistory
import EnsembleRecovery
import Ensembles
import Formats
import Messages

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
            snapshot. Default: the ensemble's backup; with --to, also the files of its servers.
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
        if data == nil, to == nil && path != nil || client.server != nil {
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
        guard let path else {
            return try Program.run {
                try into.isEmpty
                    ? restore.replaceData() : restore.write(into: into, above: seen.epoch)
            }
        }
        try await client.perform { session, chroot in
            var failure: (any Error)?
            do {
                try await restore.restoreSubtree(
                    Path(path), through: session, chroot, with: client.addresses().description,
                    of: client.ownFolder, progress: ReadingLine.show)
            } catch { failure = error }
            // The ACLs of that moment can be open, also after a restore that has stopped half way.
            if !isOnlyPlanned, let folder = client.ownFolder,
                try folder.state.spec?.hasApplications == true
            {
                do { try await Upkeep(folder).settleAccess(seconds: 30, Interruption()) } catch {
                    failure = failure ?? error
                }
            }
            if let failure { throw failure }
        }
    }
}

extension RecoveryOutput {
    /// Prints on the terminal; a reader that has seen enough does not end the program early.
    static var terminal: RecoveryOutput {
        RecoveryOutput(
            show: { Program.showAndGoOn(Program.text($0)) }, note: { Program.note($0) },
            reading: { ShownReading($0) })
    }
}
