import ArgumentParser
import Ensembles
import Messages
import ServerProbes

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
            for line in found.own?.fullDisks(in: status) ?? [] { Program.note(line) }
            for server in status.servers {
                for warning in server.warnings where [.health, .former].contains(warning.kind) {
                    Program.note("server \(server.id): \(warning.text)")
                    if let remedy = found.remedy(of: warning, server) {
                        Program.note("  " ++ remedy)
                    }
                }
            }
            for fault in status.portFaults {
                Program.note("\(fault.text). For the cure: \(run: .doctor)" as Message)
            }
            found.own?.state.noteDisplacements()
            found.own?.noteUnfinishedChange()
            if !status.hasQuorum { throw ExitCode(ExitStatus.unreachable.rawValue) }
        }
    }
}

extension EnsembleHandle {
    /// Returns the command for a warning that names a folder.
    fileprivate func remedy(of warning: ServerWarning, _ server: ServerStatus) -> Message? {
        guard let own else {
            return warning.remedy(
                server: server.id, target: ["--server", server.clientAddress], isRemote: true)
        }
        // For lost disks, the summary names the command that also gives the servers new ids.
        guard warning.kind == .former else { return nil }
        return warning.remedy(
            server: server.id, target: ["--ensemble", own.folder.name], isRemote: false)
    }
}
