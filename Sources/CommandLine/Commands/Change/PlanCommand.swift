import ArgumentParser
import EnsemblePlan
import Ensembles
import Formats
import Kubernetes
import Messages
import Reconciler
import Runtimes
import ServerHosts
import Specs
import Storage
import SystemCalls

/// The subcommand `aviary plan [SPEC]`.
struct PlanCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "plan",
        abstract: "Show the steps that make the running ensemble match a spec.",
        discussion: """
            Changes nothing. Without a spec it shows the open steps of an interrupted change. Exit \
            codes: 0 no changes, 2 changes, 1 an obstacle, 69 too few servers run.
            """)

    @Argument(
        help: "The ensemble spec, a YAML file.", completion: .file(extensions: ["yaml", "yml"]))
    var spec: String?

    @OptionGroup var options: ChangeOptions

    @Option(name: .long, help: "Write the plan to a file for 'aviary apply'.")
    var out: String?

    @Flag(name: .customLong("undo-acls"), help: "Show what 'aviary apply --undo-acls' would do.")
    var undoesACLs = false

    func validate() throws {
        if undoesACLs, out != nil {
            throw ValidationError("a plan file cannot keep --undo-acls: apply the spec itself")
        }
    }

    func run() async throws {
        try await Program.run {
            if undoesACLs, spec == nil, Pod.current != nil, let server = options.ensemble.ownServer
            {
                guard try await options.undoACLs(at: server, isPlan: true) else { return }
                throw ExitCode(ExitStatus.planHasChanges.rawValue)
            }
            let source = try DesiredStateSource(spec, options, undoesACLs: undoesACLs)
            source.noteLostAddresses()
            var settings = ChangeSettings()
            settings.isOutageAccepted = options.acceptOutage
            settings.triesClients = !options.noClientCheck
            if !source.isLocal { settings.tell = ChangeProgressView().show }
            let applier = try source.applier(settings)
            let name = source.name
            guard let plan = try await applier.plan() else {
                if let reason = applier.whyUnknown { throw LauncherError(.unreachable, reason) }
                throw LauncherError(
                    .unreachable,
                    "\(name) has no leader, so its members cannot be read: " ++ source.remedy)
            }
            if let out { try save(plan, of: source, to: out) }
            let folder = source.isLocal ? options.ensemble.place.home.folder(name) : nil
            let access = try await folder.map { try ManagedEnsemble($0) }?.changeAccess(
                to: source.wanted.applications, isPlan: true, undoes: undoesACLs,
                seconds: options.timeout)
            // No step is left of the interrupted change: delete its record.
            let hasChanges = !plan.entries.isEmpty || !source.edits.isEmpty || access != nil
            if spec == nil, !hasChanges, plan.obstacle == nil { try source.finish() }
            var lines = source.edits.isEmpty ? [] : ["\(name): \(source.edits.text)"]
            lines += access?.lines ?? []
            if let folder, let note = try await options.checkWayBack(of: source, in: folder) {
                lines.append(Program.text(note))
            }
            let unapplied = ExternalSettings(source.wanted)
            if let unapplied {
                if !hasChanges, plan.obstacle == nil {
                    lines.append("The members of \(name) need no changes.")
                }
                lines.append(unapplied.text)
            }
            if !plan.entries.isEmpty || plan.obstacle != nil {
                lines.append(plan.text(ensemble: name))
            } else if lines.isEmpty {
                lines.append(source.displacedSummary ?? plan.text(ensemble: name))
            }
            for each in source.displacements { Program.note(each.line) }
            var json = plan.json(ensemble: name).setting("notApplied", unapplied?.json)
            if let folder { json = json.adding(noteDrift(of: source, in: folder)) }
            if hasChanges {
                json = json.setting("changes", .bool(true)).setting("applications", access?.json)
            }
            if let line = source.wanted.zoneSummary() {
                lines.append(line)
                json = json.setting(
                    "criticalZones", .list(source.wanted.criticalZones().map { .string($0) }))
            }
            options.output.show(json, Program.wrapped(lines.joined(separator: "\n")))
            if plan.obstacle != nil { throw ExitCode(ExitStatus.failed.rawValue) }
            if hasChanges { throw ExitCode(ExitStatus.planHasChanges.rawValue) }
        }
    }

    /// Names the servers that stay stopped, and returns the fields for programs.
    private func noteDrift(of source: DesiredStateSource, in folder: EnsembleFolder) -> [JSONValue
        .Field]
    {
        guard var drift = Drift(of: folder) else { return [] }
        drift.displacements = source.displacements
        for id in drift.stopped where source.wanted.servers.contains(where: { $0.id == id }) {
            Program.note(
                "Server \(id) stays stopped, as you stopped it. Start it: \(run: .start, id)")
        }
        return drift.fields
    }

    private func save(_ plan: ChangePlan, of source: DesiredStateSource, to path: String) throws {
        guard source.isLocal else {
            throw LauncherError(
                .misused,
                "--out is only for ensembles that aviary started. Use the spec "
                    ++ "instead: '\(run: .apply, "SPEC")'")
        }
        let file = ChangePlanFile(
            ensemble: source.name, madeFor: plan.madeFor, wanted: source.wanted,
            applications: try options.ensemble.place.home.folder(source.name).state.spec?
                .applications)
        try LauncherFile.write(file.text(plan), asked: Files.absolute(path))
    }
}
