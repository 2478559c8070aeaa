// The user can type every remedy of the doctor.

import ArgumentParser
import Commands
import Messages
import Testing

@testable import EnsembleDoctor

@Test(arguments: [
    "on record", "with its spec", "edited by hand", "on hosts", "planned", "external",
])
func `the parser reads every command of the doctor`(kind: String) {
    let findings = DoctorTests.faults.flatMap { fault in
        var facts = DoctorTests.healthy
        fault.spoil(&facts)
        switch kind {
        case "with its spec": facts.specOnRecord = "/etc/aviary/spec.yaml"
        case "edited by hand":
            for index in facts.servers.indices {
                facts.servers[index].editedKeys = [
                    "syncLimit", "dataDir", "skipACL", "4lw.commands.whitelist",
                ]
            }
        case "on hosts": facts.canGrow = false
        case "planned": (facts.isPlanned, facts.specFile) = (true, "three.yaml")
        case "external": (facts.isExternal, facts.specFile) = (true, "three.yaml")
        default: break
        }
        return Doctor.examine(facts)
    }
    #expect(findings.count > 15)
    for remedy in Set(findings.flatMap(\.remedy.remedies)) {
        // The shell replaces this with a path.
        let command = remedy.command().replacing("\"$(command -v aviary)\"", with: "/bin/aviary")
        let words = command.split(separator: " ").dropFirst().map(String.init)
        #expect(throws: Never.self, "\(command)") { _ = try AviaryCommand.parseAsRoot(words) }
    }
}
