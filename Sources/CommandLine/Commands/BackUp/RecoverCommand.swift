import ArgumentParser
import AviaryRecords
import EnsembleRecovery
import Ensembles
import Formats
import Kubernetes
import Messages
import ServerProbes
import SystemCalls

/// The subcommand `aviary recover --lost ID,ID… [--plan]`.
struct RecoverCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "recover",
        abstract: "Continue after a majority of the servers has permanently lost its disks.",
        discussion: """
            It reads every disk that is left, and says first which acknowledged writes may be \
            missing. Then it starts the ensemble from the best history, with new servers in the \
            places of the lost ones. It refuses while a majority serves, or could start.

            For servers that something else starts, --data names those that are left, and --into \
            empty directories for the new data. In a pod of the Helm chart, it continues with the \
            data of that pod.

            If empty servers already run beside a server with data, and no leader comes, type on that \
            server's machine: aviary recover --accept-empty --data DIR. The same command on one \
            server of a new ensemble lets a majority begin without the missing servers.
            """)

    @Option(
        name: .long,
        help: ArgumentHelp(
            "The servers whose disks are permanently lost: 2,3, or their hosts.", valueName: "ids"))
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

    @Flag(name: .long, help: "With --data: let the empty servers vote, without the missing data.")
    var acceptEmpty = false

    @OptionGroup var seen: SeenOptions
    @OptionGroup var ensemble: EnsembleOptions
    @OptionGroup var output: OutputOptions

    @Option(
        name: .long, parsing: .unconditional,
        help: "How long to wait until the ensemble is ready: 2m, or seconds. Default: 60.",
        transform: TimeSpan.seconds)
    var timeout = 60.0

    func validate() throws {
        guard
            lostServers != nil
                || data.isEmpty && ensemble.ownServer == nil && !lostWords.contains("")
        else {
            throw ValidationError("--lost takes the ids of servers, such as 2,3")
        }
        if acceptEmpty {
            guard data.count == 1, into.isEmpty, also.isEmpty, lost == nil, !isOnlyPlanned else {
                throw ValidationError(
                    "--accept-empty takes one --data DIR, and no --lost, --into, --also or --plan")
            }
            return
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

    private var lostWords: [String] {
        lost?.split(separator: ",", omittingEmptySubsequences: false).map {
            String($0.drop { $0 == " " })
        } ?? []
    }

    /// The servers in `lost`; nil if it has other words than ids.
    private var lostServers: Set<ServerID>? {
        let ids = lostWords.compactMap { Int64($0) }
        return ids.count == lostWords.count ? Set(ids.map { ServerID($0) }) : nil
    }

    func run() async throws {
        if acceptEmpty { return try Program.run { try acceptEmptyServers(data[0]) } }
        var request = RecoveryRequest(in: ensemble.place.home)
        (request.lost, request.isLossAccepted) = (lostServers ?? [], acceptLoss)
        (request.copies, request.data, request.into) = (also, data, into)
        if let text = seen.above, let epoch = seen.epoch { request.above = (text, epoch) }
        if data.isEmpty, ensemble.ownServer != nil, let pod = Pod.current {
            return try await Program.run { try await recover(pod, request) }
        }
        try await Program.run {
            try await data.isEmpty ? recoverEnsemble(request) : recoverFiles(request)
        }
    }

    private func acceptEmptyServers(_ path: String) throws {
        let interruption = Interruption()
        let epoch = try EmptyServersAcceptance(path).perform(timeout: timeout) {
            !interruption.hasCome
        }
        output.show(
            .fields(["epoch": .integer(epoch)]),
            "A leader is elected, in epoch \(epoch). The servers synchronize with it, and then serve."
        )
    }

    private func recoverEnsemble(_ request: RecoveryRequest) async throws {
        var found = try ensemble.find()
        var request = request
        // A number means that server and not its entry, so a repeated command spares the successor.
        let ids = try lostWords.map { try found.state.server(exactly: $0) }
        request.lost = Set(ids.map { ServerID(Int64($0)) })
        let name = found.folder.name
        let subject = [JSONValue.Field("ensemble", .string(name))]
        if isOnlyPlanned {
            let report = try found.planRecovery(request, .terminal)
            return output.show(.object(subject + report.fields), report.text)
        }
        if !ids.isEmpty, lostWords.allSatisfy(found.state.hasLost),
            found.state.recovery == nil, found.status().hasQuorum
        {
            let connect = found.spec.connectString
            return output.show(
                .object(subject).setting("connect", .string(connect)),
                "\(name) serves without those servers already; clients connect to \(connect)")
        }
        let begun = MonotonicClock.seconds()
        var report: DataLossText?
        let status: EnsembleStatus
        do {
            status = try found.recover(request, .terminal, timeout: timeout) { text in
                report = text
                // The old data is replaced next, so the user must know this whatever happens.
                if output.json { Program.note(text.text) } else { Program.showAndGoOn(text.text) }
            }
        } catch {
            if output.json, let report { output.show(.object(subject + report.fields), "") }
            throw error
        }
        Upkeep(found.folder).noteOrAdjustSupervisor()
        try await Upkeep(found.folder).settleAccess(seconds: timeout, Interruption())
        let milliseconds = Int((MonotonicClock.seconds() - begun) * 1000)
        let addresses = status.servers.map(\.clientAddress).joined(separator: ",")
        output.show(
            .object(subject).adding(report?.fields ?? [])
                .adding([
                    JSONValue.Field("milliseconds", .integer(milliseconds)),
                    JSONValue.Field("connect", .string(addresses)),
                ]), "\(name) serves again after \(milliseconds) ms; clients connect to \(addresses)"
        )
    }

    private func recover(_ pod: Pod, _ request: RecoveryRequest) async throws {
        func serves() -> Bool {
            // Success must not suggest that the servers have the data of a named copy.
            guard also.isEmpty, let own = ensemble.ownServer, let spec = try? own.spec() else {
                return false
            }
            ClientSecurity.ofEnvironment = own.securityOfMembers
            pod.followAddresses()
            return EnsembleStatus.external(spec).hasQuorum
        }
        if !isOnlyPlanned, try await PodRecovery.isDone(in: pod, serves: serves) {
            return output.show(
                .fields(["ensemble": .string(pod.set)]),
                "\(pod.set) serves already, or is about to, so nothing was changed")
        }
        let recovery = try await PodRecovery(pod, request, .terminal)
        let report = recovery.text
        if isOnlyPlanned { return output.show(.object(report.fields), report.text) }
        output.showAndGoOn(.object(report.fields), report.text)
        try await recovery.perform()
        Program.note("All pods restart now. This one serves the data, and the others join it.")
    }

    private func recoverFiles(_ request: RecoveryRequest) throws {
        let recovery = try ExternalRecovery(request, .terminal)
        let report = recovery.text
        if isOnlyPlanned { return output.show(.object(report.fields), report.text) }
        output.showAndGoOn(.object(report.fields), report.text)
        try recovery.write()
    }
}
