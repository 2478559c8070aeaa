import ArgumentParser
import EnsembleDoctor
import SpecImport

/// The subcommand `aviary doctor [--fix] [--json]`.
struct DoctorCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "doctor",
        abstract: "Find what is wrong with an ensemble, and how to fix it.",
        discussion: """
            Checks files, processes, disks, names and ports, and compares the spec, the servers' \
            files and the members. --fix makes the safe repairs: it starts servers, resumes paused \
            ones, writes missing myid files and directories, and makes private files unreadable to \
            others. Exit code 1 if an error is left, 0 otherwise.
            """)

    @Argument(
        help: "The spec or HOST:PORT, if aviary did not start the servers.",
        completion: .file(extensions: ["yaml", "yml"]))
    var spec: String?

    @OptionGroup var ensemble: EnsembleOptions
    @OptionGroup var output: OutputOptions

    @Flag(name: .long, help: "Make the repairs that are safe.")
    var fix = false

    func run() async throws {
        try await Program.run {
            let home = ensemble.place.home
            var options = ensemble
            if let spec {
                let running = try await ExistingServers.running(at: spec)
                let (read, warningCount) = try running.map { ($0, 0) } ?? SpecFile.examine(spec)
                if read.runtime == .external {
                    // Servers that aviary did not start cannot be repaired from here.
                    let findings = try await Doctor.examine(
                        external: read, source: spec, isAddress: running != nil, in: home)
                    return try FindingText(findings, shownBefore: warningCount).show(output)
                }
                options.name = options.name ?? read.name
            }
            if spec == nil, let server = OwnServer(options) {
                let findings = try await Doctor.examine(
                    external: try server.spec(), source: server.address, isAddress: true, in: home)
                return try FindingText(findings).show(output)
            }
            var found = try options.find()
            var findings = try Doctor.examine(found, in: home)
            if fix, try found.repair(findings, report: { Program.note("fixing: \($0)") }) {
                findings = try Doctor.examine(found, in: home)
            }
            try FindingText(findings).show(output)
        }
    }
}
