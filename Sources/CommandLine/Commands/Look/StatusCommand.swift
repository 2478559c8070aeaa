import ArgumentParser
import Ensembles
import Messages

/// The subcommand `aviary status [--json] [--watch]`.
struct StatusCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status", abstract: "Show every server, and how many may fail.",
        discussion: "Exit code 69 if the ensemble has no quorum.")

    @OptionGroup var ensemble: TargetOptions
    @OptionGroup var output: OutputOptions

    @Flag(name: .long, help: "Update every second, until Ctrl-C.")
    var watch = false

    func run() async throws {
        try await Program.run {
            let found = try await ensemble.resolve()
            if watch { return LiveView(output, isAboutLoad: false, look: found.look).run() }
            let status = found.own?.provedStatus() ?? found.look()
            let details = StatusDetails(found, status)
            output.show(
                status.json().adding(details.fields),
                StatusTable(status).text(width: Program.size?.width, isColoured: Program.isColoured)
                    + details.lines.map { "\n" + $0 }.joined()
            )
            for line in found.own?.unreachable() ?? [] { Program.note(line) }
            for server in status.servers {
                for symptom in server.symptoms { Program.note("server \(server.id): \(symptom)") }
            }
            for fault in status.portFaults {
                Program.note("\(fault.text). For the cure: \(run: .doctor)" as Message)
            }
            found.own?.noteUnfinishedChange()
            if status.quorum.mayFail == nil { throw ExitCode(ExitStatus.unreachable.rawValue) }
        }
    }
}
