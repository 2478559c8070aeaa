import ArgumentParser
import Ensembles
import Messages
import Reconciler
import Runtimes
import Specs

/// The subcommand `aviary leader [move ID]`.
struct LeaderCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "leader", abstract: "Show the leader, or make another server the leader.",
        subcommands: [LeaderShowCommand.self, LeaderMoveCommand.self],
        defaultSubcommand: LeaderShowCommand.self)
}

/// The subcommand `aviary leader`.
struct LeaderShowCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "show", abstract: "Print the id of the leader.")

    @OptionGroup var ensemble: TargetOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        try await Program.run {
            let found = try await ensemble.resolve()
            let status = found.look()
            guard let leader = status.leader else {
                if let reason = status.whyUnknown { throw LauncherError(.unreachable, reason) }
                throw LauncherError(
                    .unreachable,
                    "\(found.name) has no leader. "
                        ++ "'\(run: .status, found.own == nil ? found.target.word : "")' shows which servers "
                        ++ "are missing")
            }
            output.show(
                .fields(["ensemble": .string(found.name), "leader": .integer(leader.id)]),
                String(leader.id))
        }
    }
}

/// The subcommand `aviary leader move ID [SPEC]`.
struct LeaderMoveCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "move", abstract: "Make another server the leader.",
        discussion: """
            The leader hands over, without an election, as soon as the other server has all its \
            data. With 'runtime: external' name the spec. A leader of Apache ZooKeeper chooses its \
            successor itself: aviary turns that leader into an observer for a moment, and repeats \
            this until the server that you named leads.
            """)

    @Argument(help: "The new leader, by id or host.", completion: .serverIDs)
    var id: String

    @Argument(
        help: "The ensemble, as with --ensemble.",
        completion: .file(extensions: ["yaml", "yml"]))
    var spec: String?

    @OptionGroup var options: ChangeOptions

    func run() async throws {
        try await Program.run {
            let progress = ChangeProgressView()
            var settings = ChangeSettings()
            settings.timeout = options.timeout
            settings.isOutageAccepted = options.acceptOutage
            settings.tell = { progress.show($0) }
            let interruption = Interruption()
            settings.isInterrupted = { interruption.hasCome }
            let (name, id, move) = try await mover(settings)
            let report: LeaderMoveReport
            do { report = try await move.run(to: id) } catch let interrupted as ChangeInterrupted {
                progress.finish()
                Program.note(interrupted.probe.summary)
                throw LauncherError(
                    .interrupted,
                    "interrupted before server \(id) became the leader. All servers have the roles "
                        + "they had. To continue, run the same command again")
            } catch {
                progress.finish()
                throw error
            }
            progress.finish()
            show(report, name)
        }
    }

    private func mover(
        _ settings: ChangeSettings
    ) async throws -> (name: String, id: Int, move: LeaderMove) {
        let found = try await EnsembleHandle(
            options.ensemble.target(spec), credential: options.credential, forChange: true)
        if let folder = try found.own?.runningFolder() {
            let target = ChangeTarget.hosted(folder, binary: Program.path, lock: nil)
            let id = try folder.state.servers(named: [id])[0]
            return (found.name, id, try LeaderMove(target, DesiredState(folder).spec, settings))
        }
        var settings = settings
        settings.specFile = found.target.word
        let target = ChangeTarget.external(
            authentication: try options.authentication() ?? found.authentication, roll: nil)
        let id = try Int(id) ?? found.spec.server(on: id)
        return (found.name, id, try LeaderMove(target, found.spec, settings))
    }

    private func show(_ report: LeaderMoveReport, _ name: String) {
        let gap = Int((report.probe.longestGap * 1000).rounded())
        let text =
            report.changeCount == 0
            ? "server \(report.leader) already leads \(name)"
            : "server \(report.leader) leads \(name)\n\(report.probe.summary)"
        options.output.show(
            .fields([
                "ensemble": .string(name), "leader": .integer(report.leader),
                "changes": .integer(report.changeCount), "writes": .integer(report.probe.writes),
                "failed": .integer(report.probe.failures),
                "sessionsLost": .integer(report.probe.sessionsLost),
                "longestGapMilliseconds": .integer(gap),
                "droppedConnections": report.probe.droppedConnections.map { .integer($0) } ?? .null,
            ]), text)
    }
}
