import ArgumentParser
import Ensembles
import Messages
import ServerCore
import ServerHosts

/// The subcommand `aviary top [--by client|connection|path|watch|kind]`.
struct TopCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "top", abstract: "Show the load of every server, every second, until Ctrl-C.",
        discussion: """
            With --by it shows who causes the load, the heaviest first: over all servers, in the last \
            seconds.
            """)

    @OptionGroup var ensemble: TargetOptions
    @OptionGroup var output: OutputOptions

    @Option(
        name: .long,
        help: """
            Who causes the load: by application, client (its address), connection (address and port), path, watch \
            (the path whose changes notify clients) or kind of request.
            """)
    var by: UsageView?

    @Flag(name: .long, help: "With --by: show it once, and exit.")
    var once = false

    @Option(
        name: .long,
        help: """
            With --by: file with the administrator's user:password. Only for ensembles that aviary did \
            not start.
            """,
        completion: .file())
    var credential: String?

    func validate() throws {
        guard by == nil else { return }
        if once {
            let message: Message = "--once needs --by; '\(run: .status)' shows every server once"
            throw ValidationError(message.plainText)
        }
        if credential != nil { throw ValidationError("--credential needs --by") }
    }

    func run() async throws {
        try await Program.run {
            let found = try await ensemble.resolve(credential: credential)
            guard let by else {
                return LiveView(output, isAboutLoad: true, look: found.look).run()
            }
            let look = try usage(of: found, by: by)
            guard once else { return LiveView(output) { UsageTable(look()).picture }.run() }
            let usage = look()
            output.show(usage.json, UsageTable(usage).text(width: Program.size?.width))
            if usage.isUnknown { throw ExitCode(ExitStatus.unreachable.rawValue) }
        }
    }

    private func usage(
        of found: EnsembleHandle, by view: UsageView
    ) throws -> () -> EnsembleUsage {
        if let own = found.own { try ChangeOptions.refuse(credential, for: own.folder) }
        let authentication =
            try credential.map(ChangeOptions.authentication) ?? found.authentication
        // No folder: this machine has no files of servers that another tool starts.
        let folders = found.own?.servers ?? ServerFolder.all(of: found.spec, in: "/dev/null")
        return {
            EnsembleUsage.ask(
                folders, named: found.name, by: view, authentication: authentication,
                isElsewhere: found.own == nil)
        }
    }
}

extension UsageView: ExpressibleByArgument {}
