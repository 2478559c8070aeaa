import ArgumentParser
import EnsembleDoctor
import EnsemblePlan
import Ensembles
import Formats
import Messages
import Reconciler
import Runtimes
import ServerHosts
import Specs
import SystemCalls

/// The options of all commands that change a running ensemble.
struct ChangeOptions: ParsableArguments {
    @OptionGroup var ensemble: EnsembleOptions
    @OptionGroup var output: OutputOptions

    @Option(
        name: .long, parsing: .unconditional,
        help: "The maximum wait for one step: 2m, or seconds. Default: 60.",
        transform: TimeSpan.seconds)
    var timeout = 60.0

    @Flag(
        name: .long, help: "Allow steps that interrupt service when there is no other way."
    )
    var acceptOutage = false

    @Flag(name: .long, help: "Go on although this machine cannot open a session after a step.")
    var noClientCheck = false

    @Option(
        name: .long,
        help: """
            File with the administrator's user:password. Only for ensembles that aviary did not \
            start.
            """,
        completion: .file())
    var credential: String?

    /// The words that a proposed command needs to have the same options.
    var repeated: [String] {
        var words: [String] = []
        if let credential { words += ["--credential", ShellWord.quoted(credential)] }
        if let directory = ensemble.place.directory {
            words += ["--dir", ShellWord.quoted(directory)]
        }
        if timeout != 60 {
            let isWhole = timeout == timeout.rounded()
            words += ["--timeout", isWhole ? "\(Int(timeout))" : "\(timeout)"]
        }
        if acceptOutage { words.append("--accept-outage") }
        if noClientCheck { words.append("--no-client-check") }
        return words
    }

    /// Returns the folder of the ensemble that the options name.
    func find() throws -> EnsembleFolder { try ensemble.find().folder }

    /// Refuses --credential for an ensemble that aviary started.
    ///
    /// Such an ensemble has its own credential, and the given one would be ignored.
    func refuseCredential(for folder: EnsembleFolder) throws {
        try ChangeOptions.refuse(credential, for: folder)
    }

    static func refuse(_ credential: String?, for folder: EnsembleFolder) throws {
        guard credential != nil else { return }
        throw LauncherError(
            .misused,
            "aviary started \(folder.name) and keeps its credential in \(folder.credentialPath): "
                + "leave out --credential")
    }

    /// Edits the desired state of an ensemble of this machine, and carries out the change.
    ///
    /// The change lock is held from the read to the end, so no other process can edit the state in
    /// between. `unrecordedLeaving` are members that only the committed configuration knows, and
    /// that may leave. `action` describes an edit that has a new effect each time: if the open change
    /// comes from the same action, it is only continued.
    func change(
        unrecordedLeaving: [Int] = [], action: String? = nil,
        _ edit: (inout DesiredState, EnsembleFolder) async throws -> Void
    ) async throws {
        let folder = try find()
        try refuseCredential(for: folder)
        let lock = try ChangeLock(folder)
        defer { lock.release() }
        var desired = try DesiredState(folder)
        let open = try folder.state.openGoal.map { "\(action ?? "")\n\($0)" }
        if try action == nil || open == nil || LauncherFile.text(folder.actionPath) != open {
            try await edit(&desired, folder)
        }
        if let action {
            try LauncherFile.write(
                "\(action)\n\(EnsembleState.goal(desired.spec))", to: folder.actionPath)
        }
        for note in desired.notes { Program.note(note) }
        desired.noteCarriedAlong(folder)
        var source = try DesiredStateSource(desired.spec, in: folder, holding: lock)
        source.wayBack = desired.cost.wayBack
        source.unrecordedLeaving = unrecordedLeaving
        try await apply(source)
    }

    /// Names the servers that have left already, and shows the result if nothing else is to do.
    func isDone(_ gone: [Departure], others: [Int], _ state: EnsembleState) throws -> Bool {
        for each in gone { Program.note(each.text + ".") }
        guard others.isEmpty, state.wanted == nil else { return false }
        let version = try ManagedEnsemble(state.folder).status().leader?.configurationVersion
        show(
            ChangeReport(nothingDoneAt: version.flatMap { Int64($0, radix: 16) } ?? 0), state.name,
            "That is already done: nothing to change", [])
        return true
    }

    /// Carries out a change and shows its result.
    func apply(_ source: DesiredStateSource) async throws {
        let folder = ensemble.place.home.folder(source.name)
        if source.isLocal { _ = try ManagedEnsemble(folder).runningFolder() }
        try checkCertificates(of: source)
        if source.isLocal, let note = try await checkWayBack(of: source, in: folder) {
            Program.note(note)
        }
        // A change that stops half way can have given the servers certificates to renew.
        defer { if source.isLocal { Upkeep(folder).noteOrAdjustSupervisor() } }
        defer { if source.isLocal { Upkeep(folder).noteNewRecord() } }
        let clients = source.clients
        source.noteLostAddresses()
        let unapplied = ExternalSettings(source.wanted)
        if let unapplied { Program.note(unapplied.text) }
        if !source.edits.isEmpty { Program.note("\(source.name): \(source.edits.text)") }
        var access =
            source.isLocal ? try await beginAccess(of: source, in: folder) : nil
        try await apply(
            { settings in
                var settings = settings
                settings.unrecordedLeaving = source.unrecordedLeaving
                return try source.applier(settings)
            }, name: source.name,
            afterSteps: {
                if source.isLocal {
                    let undoes = source.undoesACLs && access?.report.undoneCount ?? 0 == 0
                    access =
                        try await Upkeep(folder).settleAccess(
                            undoingFor: undoes ? source : nil, seconds: timeout, $0)
                        ?? access
                    try Upkeep(folder).settleSecret()
                }
            },
            done: { report in
                source.noteSpecFile()
                if source.isLocal { (try? folder.state)?.noteDisplacements() }
                if let wayBack = source.wayBack { Program.note(wayBack) }
                if report.stepCount == 0, access != nil || !source.edits.isEmpty {
                    return "Done: no server was restarted."
                }
                if report.stepCount == 0, unapplied != nil {
                    return "The members of \(source.name) match: nothing to change"
                }
                return text(report, source, clientsBefore: clients)
            },
            fields: { _ in
                JSONValue.object([]).setting("applications", access?.json).setting(
                    "notApplied", unapplied?.json
                ).fields + (source.isLocal ? Drift(of: folder)?.fields ?? [] : [])
            },
            interrupted: {
                "interrupted between two steps. To continue: '\(source.resume)'"
                    ++ source.abandonment
            })
        if source.isLocal { try Upkeep(folder).requireClosed() }
    }

    /// Carries out a change; the caller supplies the final messages, and JSON fields of its own.
    func apply(
        _ make: (ChangeSettings) throws -> ChangeApplier, name: String,
        afterSteps: (Interruption) async throws -> Void = { _ in },
        done: (ChangeReport) -> String, fields: (ChangeReport) -> [JSONValue.Field] = { _ in [] },
        interrupted text: () -> Message
    ) async throws {
        let interruption = Interruption()
        let progress = ChangeProgressView()
        var settings = ChangeSettings()
        settings.timeout = timeout
        (settings.isOutageAccepted, settings.triesClients) = (acceptOutage, !noClientCheck)
        settings.isInterrupted = { interruption.hasCome }
        settings.tell = { progress.show($0) }
        let applier = try make(settings)
        do {
            let report = try await applier.apply()
            progress.finish()
            try await afterSteps(interruption)
            let text = done(report)
            show(report, name, report.failure == nil ? text : report.probe.summary, fields(report))
            if let failure = report.failure { throw LauncherError(failure) }
        } catch let interrupted as ChangeInterrupted {
            progress.finish()
            Program.note(interrupted.probe.summary)
            throw LauncherError(.interrupted, text())
        } catch {
            progress.finish()
            throw error
        }
    }

    /// Returns the result as text.
    ///
    /// The last line names the client addresses if they have changed.
    private func text(
        _ report: ChangeReport, _ source: DesiredStateSource, clientsBefore: [String]
    ) -> String {
        guard report.stepCount > 0 else {
            return source.displacedSummary ?? "\(source.name) already matches: nothing to change"
        }
        let clients = source.clients
        let news =
            clients == clientsBefore && !source.isContinued
            ? "" : " Clients now connect to \(clients.joined(separator: ","))"
        return "\(report.probe.summary)\nDone: \(report.effort).\(news)"
    }

    private func show(
        _ report: ChangeReport, _ name: String, _ text: String, _ more: [JSONValue.Field]
    ) {
        let milliseconds = Int(report.seconds * 1000)
        let version = ChangePlan.hexadecimal(report.version)
        let probe = report.probe
        output.show(
            .object(
                [
                    JSONValue.Field("ensemble", .string(name)),
                    JSONValue.Field("steps", .integer(report.stepCount)),
                    JSONValue.Field("milliseconds", .integer(milliseconds)),
                    JSONValue.Field("configVersion", .string(version)),
                    JSONValue.Field("writes", .integer(probe.writes)),
                    JSONValue.Field("failed", .integer(probe.failures)),
                    JSONValue.Field("sessionsLost", .integer(probe.sessionsLost)),
                    JSONValue.Field(
                        "longestGapMilliseconds", .integer(Int((probe.longestGap * 1000).rounded()))
                    ),
                    JSONValue.Field("droppedConnections", JSONValue(probe.droppedConnections)),
                ] + more), Program.wrapped(text))
    }
}

/// Shows the progress of a change on standard error.
final class ChangeProgressView {
    private let begun = MonotonicClock.seconds()
    private var progress = Progress()

    /// Shows one event.
    func show(_ event: ChangeProgress) {
        switch event {
        case .began(let step, let margin, let reasons):
            progress.finish()
            progress = Progress()
            let state = margin.map { "  (\($0.synced) up to date, \($0.outlook))" } ?? ""
            Program.note("[\(seconds)] \(step.announcement(because: reasons))\(state)")
        case .awaiting(let step, let lag):
            progress.update(ChangeProgressView.awaited(step, lag: lag))
        case .ended: progress.finish()
        case .handOverRefused: break
        case .note(let text):
            progress.finish()
            Program.note(text)
        }
    }

    func finish() { progress.finish() }

    /// Returns the step that is awaited, and how far the server is behind, if that is known.
    static func awaited(_ step: ChangeStep, lag: Int?) -> String {
        let behind = lag.map { $0 > 0 ? ", \($0.counted("transaction")) behind" : "" } ?? ""
        return "  \(step.text)\(behind)"
    }

    private var seconds: String {
        let tenths = Int((MonotonicClock.seconds() - begun) * 10)
        return "\(tenths / 10).\(tenths % 10) s"
    }
}

extension DesiredState {
    /// Warns about the cost of a membership change before it is done.
    ///
    /// `isCountAsked`: the user has named the number of servers.
    func noteCost(isCountAsked: Bool = false) {
        if let warning = cost.warning(isCountAsked: isCountAsked) { Program.note(warning) }
    }

    /// Tells the user that this edit also completes an earlier, interrupted change.
    func noteCarriedAlong(_ folder: EnsembleFolder) {
        guard !carriedAlong.isEmpty else { return }
        Program.note(
            "An earlier change of \(folder.name) was interrupted. Its open steps are done now, too: "
                + carriedAlong.text)
    }
}

extension EnsembleState {
    /// Names each server that is not on the host of its entry.
    func noteDisplacements() { for each in displacements { Program.note(each.line) } }
}

extension ManagedEnsemble {
    /// Returns the folder, for changes that cannot work while a majority is stopped.
    func runningFolder() throws -> EnsembleFolder {
        let (stopped, name) = (stoppedIDs, ["--ensemble", folder.name])
        guard !stopped.isEmpty else { return folder }
        guard stopped.count < spec.servers.count else {
            throw LauncherError(
                .unreachable, "\(folder.name) is stopped. Start it: \(Remedy(.up, name))" as Message
            )
        }
        guard !status().isMajority(where: { !stopped.contains($0.id) }) else { return folder }
        throw LauncherError(
            .unreachable,
            "\(folder.name) has no majority without the servers that you have stopped. Start them: "
                ++ "\(Remedy(.start, stopped.map(String.init) + name))")
    }

    /// Warns about a client port that another program answers too, about certificates, a lost
    /// credential, and an interrupted change.
    func noteUnfinishedChange() {
        for server in servers where server.isClientPortShadowed {
            let port = server.server.ports.client
            Program.note(
                "another program answers at [::1]:\(port), so clients of localhost:\(port) may reach "
                    + "it instead of server \(server.server.id). Stop it\(MachineTools.here.remark(at: port))"
                    + ", or give your clients 127.0.0.1:\(port)")
        }
        for finding in Doctor.renewals(of: self) {
            Program.note("\(finding.text). Next: \(finding.remedy)" as Message)
        }
        if state.isCredentialLost {
            Program.note(
                "the administrator's password of \(folder.name) is lost, so no command can change the "
                    ++ "members. '\(state.credentialRemedy)' creates a new one and restarts every "
                    ++ "server with it")
        }
        guard !isChanging, hasOpenChange else { return }
        Program.note(
            "a change of \(folder.name) is not complete: '\(run: .plan)' shows the open "
                ++ "steps, '\(run: .apply)' continues it, and '\(run: .apply, "--abandon")' gives "
                ++ "it up")
    }
}

extension Program {
    /// Runs an asynchronous command, and turns its errors into messages and exit codes.
    static func run(_ subcommand: () async throws -> Void) async throws {
        let failure: (any Error)?
        do {
            try await subcommand()
            failure = nil
        } catch { failure = error }
        try run { if let failure { throw failure } }
    }
}
