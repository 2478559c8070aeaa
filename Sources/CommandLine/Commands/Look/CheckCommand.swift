import ArgumentParser
import EnsembleDoctor
import Ensembles
import Formats
import Specs

/// The subcommand `aviary check SPEC [--json]`.
struct CheckCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "check",
        abstract: "Find what would stop the servers of a spec from starting, and how to fix it.",
        discussion: """
            Checks the spec, hosts, ports, directories, disks, limits, certificates and logins. \
            With runtime: external it also asks the running servers. It changes nothing. For an \
            ensemble that 'aviary up' has started, use 'aviary doctor'. Exit code 1 if there is an \
            error, 0 otherwise.
            """)

    @Argument(help: "The ensemble spec, a YAML file.", completion: .file(extensions: ["yaml"]))
    var spec: String

    @OptionGroup var place: HomeOptions
    @OptionGroup var output: OutputOptions

    func run() async throws {
        try await Program.run {
            let read = try SpecFile.readToStart(spec)
            if !place.home.names.contains(read.name), read.runtime == .ssh {
                try Adoption(place.home.folder(read.name)).requireKnown(
                    read, file: ShellWord.quoted(spec))
            }
            let findings = try await Doctor.check(
                read, file: spec, in: place.home, binary: Program.path)
            if !output.json, read.criticalZones().isEmpty, let line = read.zoneSummary() {
                Program.show(line)
            }
            try FindingText(findings, shownBefore: SpecFile.warningCount).show(output)
        }
    }
}
