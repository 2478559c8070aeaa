import ArgumentParser
import EnsembleDoctor
import Ensembles
import SpecImport

/// The verb `aviary doctor [--fix] [--json]`.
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
            var options = ensemble
            if let spec {
                let running = try await ExistingServers.running(at: spec)
                let (read, warningCount) = try running.map { ($0, 0) } ?? SpecFile.examine(spec)
                if read.runtime == .external {
                    // Servers that aviary did not start cannot be repaired from here.
                    var visit = SpecVisit(read, file: spec, home: ensemble.place.home)
                    var facts = try await visit.facts()
                    facts.lookForBackups(in: ensemble.place.home)
                    // A backup needs a spec, so an address says nothing about one.
                    let findings = Doctor.examine(facts).filter {
                        running == nil || $0.code != "no-backup"
                    }
                    return try FindingText(findings, shownBefore: warningCount).show(output)
                }
                options.name = options.name ?? read.name
            }
            var found = try options.find()
            var findings = try examine(found)
            if fix {
                let repairs = findings.compactMap(\.repair)
                if !repairs.isEmpty {
                    try found.exclusively(for: "doctor") { found in
                        for repair in repairs { try mend(repair, &found) }
                    }
                }
                if !repairs.isEmpty {
                    _ = found.wait(seconds: 10, until: \.isReady)
                    findings = try examine(found)
                }
            }
            try FindingText(findings).show(output)
        }
    }

    private func examine(_ found: ManagedEnsemble) throws -> [Finding] {
        var facts = try DoctorVisit(found).facts()
        facts.lookForBackups(of: found.folder, in: ensemble.place.home)
        facts.readCertificates(of: found)
        return Finding.shadowedPorts(of: found) + Doctor.examine(facts)
    }

    private func mend(_ repair: Finding.Repair, _ found: inout ManagedEnsemble) throws {
        Program.note("fixing: \(FindingText.describe(repair))")
        try found.carryOut(repair)
    }
}
