import ArgumentParser
import ContainerImage
import EnsembleDoctor
import Kubernetes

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

    @OptionGroup var ensemble: TargetOptions
    @OptionGroup var output: OutputOptions

    @Flag(name: .long, help: "Make the repairs that are safe.")
    var fix = false

    func run() async throws {
        try await Program.run {
            let home = ensemble.connection.ensemble.place.home
            let handle = try await ensemble.resolve()
            guard var found = handle.own else {
                // Servers that aviary did not start cannot be repaired from here.
                var warningCount: Int?
                if case .spec = handle.target { warningCount = SpecFile.warningCount }
                var findings =
                    try await Doctor.examine(
                        external: handle.spec, source: handle.target.word,
                        isAddress: warningCount == nil, in: home)
                    + (handle.placement()?.warnings ?? []).map(Doctor.crowded)
                if case .server(let own) = handle.target, let list = own.outdatedList {
                    findings.append(Doctor.outdatedList(list.text, cure: list.cure))
                }
                return try FindingText(findings, shownBefore: warningCount ?? 0).show(output)
            }
            var findings = try Doctor.examine(found, in: home)
            if fix, try found.repair(findings, report: { Program.note("fixing: \($0)") }) {
                findings = try Doctor.examine(found, in: home)
            }
            findings += await Doctor.clients(of: found)
            // This needs a session, so it waits until the errors are mended.
            if !findings.contains(where: { $0.severity == .error }) {
                findings += await Doctor.drift(of: found)
            }
            try FindingText(findings).show(output)
        }
    }
}
