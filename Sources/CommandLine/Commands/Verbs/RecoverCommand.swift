import ArgumentParser
import AviaryRecords
import EnsemblePlan
import Ensembles
import Formats
import Messages
import Salvage
import ServerHosts
import ServerProbes
import Specs
import SystemCalls

/// The verb `aviary recover --lost ID,ID… [--plan]`.
struct RecoverCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "recover",
        abstract: "Continue after a majority of the servers has permanently lost its disks.",
        discussion: """
            It reads every disk that is left, and says first which acknowledged writes may be \
            missing. Then it starts the ensemble from the best history, with new servers in the \
            places of the lost ones. It refuses while a majority serves, or could start.

            For servers that something else starts, --data names those that are left, and --into \
            empty directories for the new data.
            """)

    @Option(
        name: .long,
        help: ArgumentHelp(
            "The servers whose disks are permanently lost: 2,3.", valueName: "ids"))
    var lost: String?

    @Flag(name: .customLong("plan"), help: "Show what may be missing, and change nothing.")
    var isOnlyPlanned = false

    @Flag(name: .long, help: "Continue although acknowledged writes may be missing.")
    var acceptLoss = false

    @Option(
        name: .long,
        help: "A backup or a copy of a data directory, which may reach further (repeatable).",
        completion: .directory)
    var also: [String] = []

    @Option(
        name: .long,
        help: """
            The zoo.cfg or data directory of a server that is left (repeatable). Only for servers \
            that aviary did not start.
            """,
        completion: .file())
    var data: [String] = []

    @Option(name: .long, help: "With --data: an empty directory for the new data (repeatable).")
    var into: [String] = []

    @OptionGroup var seen: SeenOptions
    @OptionGroup var ensemble: EnsembleOptions
    @OptionGroup var output: OutputOptions

    @Option(
        name: .long, parsing: .unconditional,
        help: "How long to wait until the ensemble is ready: 2m, or seconds. Default: 60.",
        transform: TimeSpan.seconds)
    var timeout = 60.0

    func validate() throws {
        guard lostServers != nil else {
            throw ValidationError("--lost takes the ids of servers, such as 2,3")
        }
        if data.isEmpty, !into.isEmpty { throw ValidationError("--into needs --data") }
        if seen.above != nil, into.isEmpty { throw ValidationError("--above needs --into DIR") }
        if !data.isEmpty, into.isEmpty, !isOnlyPlanned {
            throw ValidationError("--data needs --into DIR, or --plan")
        }
        if !data.isEmpty, ensemble.name != nil {
            throw ValidationError("name an ensemble, or the files of its servers with --data")
        }
    }

    /// The servers in `lost`; nil if it has other words.
    private var lostServers: Set<ServerID>? {
        let words = (lost ?? "").split(separator: ",", omittingEmptySubsequences: lost == nil)
        let ids = words.compactMap { Int64($0.drop { $0 == " " }) }
        return ids.count == words.count ? Set(ids.map { ServerID($0) }) : nil
    }

    func run() throws {
        try Program.run {
            if data.isEmpty { try recoverEnsemble() } else { try recoverFiles() }
        }
    }

    /// Returns the words that name lost servers, after a space; nothing if there are none.
    static func option(lost: Set<ServerID>) -> String {
        let ids = lost.sorted().map(\.description)
        return ids.isEmpty ? "" : " --lost \(ids.joined(separator: ","))"
    }

    /// The words of this command, without those that the messages add.
    private var command: String {
        var words = ["aviary recover"]
        for (option, paths) in [("--data", data), ("--into", into), ("--also", also)] {
            words += paths.map { "\(option) \(ShellWord.quoted($0))" }
        }
        if let zxid = seen.above { words.append("--above \(zxid)") }
        return words.joined(separator: " ")
    }

    // MARK: Ensembles of the launcher

    private func recoverEnsemble() throws {
        var found = try ensemble.find()
        let name = found.folder.name
        let request = ManagedRecovery.Request(
            lost: lostServers ?? [], copies: also, isLossAccepted: acceptLoss, command: command,
            home: ensemble.place.home)
        if isOnlyPlanned {
            // After an interruption, the look moves files.
            let report: DataLossText =
                try found.folder.nextIdentity == nil && !found.folder.hasOpenRestore
                ? ManagedRecovery(found, request).look().text
                : found.exclusively(for: "recover") {
                    let recovery = ManagedRecovery($0, request)
                    return try recovery.settled ?? recovery.look().text
                }
            return show(report, name)
        }
        var report: DataLossText?
        do {
            try recover(&found, request) { text in
                report = text
                // The old data is replaced next, so the user must know this whatever happens.
                if output.json { Program.note(text.text) } else { Program.showAndGoOn(text.text) }
            }
        } catch {
            if output.json, let report { show(report, name) }
            throw error
        }
    }

    private func recover(
        _ found: inout ManagedEnsemble, _ request: ManagedRecovery.Request,
        show: (DataLossText) -> Void
    ) throws {
        let name = found.folder.name
        let begun = MonotonicClock.seconds()
        var report: DataLossText?
        // Another terminal may just have recovered the ensemble.
        let (next, _) = try found.exclusively(for: "recover") { found in
            try ManagedRecovery(found, request).run {
                report = $0
                show($0)
            }
        }
        let (isReady, status) = next.wait(seconds: timeout) { $0.isReady }
        let seconds = MonotonicClock.seconds() - begun
        noteLost(found, next)
        guard isReady else {
            throw LauncherError(
                .unreachable,
                "\(name) has its new data, but is not ready after \(Int(timeout)) s: "
                    + "\(status.missing ?? "a server is late"). Its servers still run: 'aviary "
                    + "wait' waits longer, 'aviary logs' shows why")
        }
        let addresses = status.servers.map(\.clientAddress).joined(separator: ",")
        output.show(
            .object([JSONValue.Field("ensemble", .string(name))]).adding(report?.fields ?? [])
                .adding([
                    JSONValue.Field("milliseconds", .integer(Int(seconds * 1000))),
                    JSONValue.Field("connect", .string(addresses)),
                ]),
            "\(name) serves again after \(Int(seconds * 1000)) ms; clients connect to \(addresses)")
    }

    private func show(_ report: DataLossText, _ name: String?) {
        let subject = name.map { [JSONValue.Field("ensemble", .string($0))] } ?? []
        output.show(.object(subject + report.fields), report.text)
    }

    /// Says what must not happen to the lost servers, and where new ones are missing.
    private func noteLost(_ former: ManagedEnsemble, _ next: ManagedEnsemble) {
        let ids = (lostServers ?? []).sorted().map(\.description)
        guard !ids.isEmpty else { return }
        Program.note(
            "Never start \(ids.count == 1 ? "server" : "servers") \(ids.joined(separator: " and ")) "
                + "with the old data again. They cannot join this ensemble, but a majority of them "
                + "would serve that data to clients")
        let missing = former.spec.servers.count - next.spec.servers.count
        guard missing > 0 else { return }
        Program.note(
            "\(missing.counted("server")) fewer than before: the hosts of the others do not answer. "
                + "When one is back, first remove its service: systemctl disable --now "
                + "aviary-\(next.folder.name)-ID. To have as many servers as before, write new ones "
                + "into the spec: aviary spec > SPEC, then aviary apply SPEC")
    }

    // MARK: Servers that something else starts

    private func recoverFiles() throws {
        var servers = try NamedServers(data)
        for path in also { try servers.add(copy: path) }
        let lost = lostServers ?? []
        let recovery = try ExternalRecovery(servers, without: lost, command: command)
        let report = DataLossText(recovery.report, servers.disks)
        recovery.advise(seen, ensemble.place.home)
        if isOnlyPlanned { return show(report, nil) }
        output.showAndGoOn(.object(report.fields), report.text)
        guard recovery.report.isComplete || acceptLoss else {
            throw LauncherError(
                "nothing was written. To continue without these writes: \(command)"
                    + RecoverCommand.option(lost: lost) + " --accept-loss")
        }
        try recovery.write(into: into, above: seen, ensemble.place.home)
        Program.note(recovery.nextSteps(into, without: lost))
    }
}
