import ArgumentParser
import EnsemblePlan
import Ensembles
import Formats
import Kubernetes
import Messages
import Reconciler
import Runtimes
import Specs
import Supervision
import SystemCalls

/// The subcommand `aviary apply [SPEC|FILE]`.
struct ApplyCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "apply",
        abstract: "Change the running ensemble to match a spec, step by step.",
        discussion: """
            Takes a spec, or a plan file from 'aviary plan SPEC --out FILE'. A plan is refused if \
            the members have changed since. Without a file, apply continues an interrupted change. \
            Ctrl-C is safe at any moment: clients are still served, and the same command continues \
            the change. --abandon gives up the change and leaves every server as it is.
            """)

    @Argument(
        help: "The ensemble spec, a YAML file, or a plan.",
        completion: .file(extensions: ["yaml", "yml", "plan"]))
    var source: String?

    @Flag(name: .long, help: "Give up the interrupted change and leave every server as it is.")
    var abandon = false

    @Flag(name: .long, help: "Require TLS although clients still connect without it.")
    var dropPlainClients = false

    @Flag(
        name: .customLong("undo-acls"),
        help: "Undo the ACLs that no application of the spec needs. This opens their data.")
    var undoesACLs = false

    @OptionGroup var options: ChangeOptions

    func validate() throws {
        if abandon, undoesACLs {
            throw ValidationError("--abandon changes nothing: leave --undo-acls out")
        }
        if abandon, source != nil {
            throw ValidationError(
                "--abandon gives up the interrupted change and takes no file: leave \(source ?? "SPEC") "
                    + "out")
        }
    }

    func run() async throws {
        try await Program.run {
            if abandon { return try await giveUp() }
            if undoesACLs, source == nil, Pod.current != nil,
                let server = options.ensemble.ownServer
            {
                _ = try await options.undoACLs(at: server, isPlan: false)
                return
            }
            let begun = WallClock.milliseconds()
            // The supervisor starts a backup only after the change has released its lock.
            let (upkeep, outdated) = try await change()
            try upkeep?.requireBackup(since: begun, outdated: outdated)
        }
    }

    /// Carries out the change; also returns the process of a backup whose key it has edited.
    private func change() async throws -> (Upkeep?, outdated: Int32?) {
        let path = source
        var source = try DesiredStateSource(
            path, options, isExclusive: true, undoesACLs: undoesACLs)
        defer { source.lock?.release() }
        source.dropsPlainClients = dropPlainClients
        if let version = source.madeFor { try await check(source, version, path ?? "FILE") }
        let upkeep = source.isLocal ? Upkeep(options.ensemble.place.home.folder(source.name)) : nil
        let outdated = upkeep?.backupProcess(outdatedBy: source.wanted)
        try await options.apply(source)
        return (upkeep, outdated)
    }

    /// Gives up the interrupted change: the current state becomes the desired state.
    private func giveUp() async throws {
        let folder = try options.find()
        try folder.store.update { $0.interruptRepair() }
        let result = try await ChangeAbandonment.perform(in: folder)
        func list(_ differences: [SpecDifference]?) -> JSONValue {
            .list((differences ?? []).map { .string($0.text) })
        }
        let strays = result?.strays ?? []
        var lines = [
            result.map { result in
                // The mark of a roll only makes the servers restart.
                let open = result.givenUp.filter { $0.text != "roll" }
                let text = open.isEmpty ? result.givenUp.text : open.text
                return "gave up the change of \(folder.name): "
                    + (text.isEmpty ? "no steps were left" : text)
            } ?? "nothing to give up: no change of \(folder.name) was interrupted"
        ]
        if let kept = result?.kept, !kept.isEmpty {
            lines.append("already done, and kept: \(kept.text)")
        }
        if result?.isWithinRound == true {
            let text: Message =
                "some servers run with other TLS settings than the rest: '\(run: .apply)' restarts them"
            lines.append(text.plainText)
        }
        for id in strays {
            let text: Message =
                "server \(id) was started, but is not a member: '\(run: .apply)' stops it "
                ++ "and moves its files to the folder \"removed\""
            lines.append(text.plainText)
        }
        options.output.show(
            .fields([
                "ensemble": .string(folder.name), "givenUp": list(result?.givenUp),
                "kept": list(result?.kept), "strays": .list(strays.map { .integer($0) }),
            ]), lines.joined(separator: "\n"))
    }

    /// Refuses a plan file that was made for another version of the committed configuration.
    private func check(_ source: DesiredStateSource, _ version: Int64, _ path: String) async throws
    {
        let applier = try source.applier(ChangeSettings())
        guard let plan = try await applier.plan() else {
            throw LauncherError(
                .unreachable,
                "\(source.name) has no leader, so aviary cannot check whether the plan still fits: "
                    ++ source.remedy)
        }
        // The plan itself changes the version, so it may be done, or done in part.
        let isBegun =
            plan.entries.isEmpty && plan.obstacle == nil && source.edits.isEmpty
            || (try? options.ensemble.place.home.folder(source.name).state.wanted) == source.wanted
        guard plan.madeFor == version || isBegun else {
            throw LauncherError(
                "the plan was made for configuration \(ChangePlan.hexadecimal(version)), "
                    ++ "and \(source.name) now has \(ChangePlan.hexadecimal(plan.madeFor)). Make "
                    ++ "a new plan: \(run: .plan, source.spec ?? "SPEC", "--out", path)")
        }
    }
}
