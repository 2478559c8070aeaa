// The doctor's findings about lost and damaged data.

import Storage
import Testing

@testable import EnsembleDoctor
@testable import ServerHosts

@Suite("Doctor, lost data")
struct DoctorDataTests {
    @Test("if a majority has lost its data, the remedy is to recover what is left")
    func lostMajority() {
        var facts = DoctorTests.healthy
        for place in [0, 1] {
            facts.servers[place].mode = nil
            (facts.servers[place].hasSnapshot, facts.servers[place].hasLog) = (false, false)
        }
        let finding = Doctor.examine(facts).first { $0.code == "no-quorum" }
        #expect(finding?.remedy.plainText.hasPrefix("aviary recover") == true)
    }

    @Test("if the disks of a majority cannot be seen, the remedy also names the recovery")
    func hiddenMajority() {
        func remedy(_ facts: DoctorFacts) -> String {
            Doctor.examine(facts).first { $0.code == "no-quorum" }?.remedy.plainText ?? ""
        }
        var facts = DoctorTests.healthy
        for place in [0, 1] { DoctorTests.stop(&facts.servers[place]) }
        #expect(remedy(facts).hasPrefix("aviary start") && !remedy(facts).contains("recover"))
        var external = facts
        external.isExternal = true
        #expect(remedy(external).hasSuffix("lost: aviary recover --plan --data zoo.cfg"))
        for place in [0, 1] { facts.servers[place].unreachable = "no route to host" }
        #expect(remedy(facts).hasSuffix("lost: aviary recover -e local"))
    }

    @Test("a lost majority comes first, also if no server runs, and nothing starts without data")
    func lostMajorityOfStoppedServers() {
        var facts = DoctorTests.healthy
        facts.committed = nil
        for place in facts.servers.indices { DoctorTests.stop(&facts.servers[place]) }
        #expect(!Doctor.examine(facts).map(\.code).contains("no-quorum"), "it was stopped")
        for place in [1, 2] {
            (facts.servers[place].hasSnapshot, facts.servers[place].hasLog) = (false, false)
            facts.servers[place].data.exists = false
        }
        let findings = Doctor.examine(facts)
        #expect(findings.first?.code == "no-quorum")
        #expect(findings.first?.remedy.plainText.hasPrefix("aviary recover ") == true)
        #expect(findings.compactMap(\.repair) == [.start(server: 1)])
        // Before its first leader, an ensemble has nothing to lose.
        facts.hasBegun = false
        #expect(!Doctor.examine(facts).map(\.code).contains("no-quorum"))
    }

    @Test("after a majority has lost its data, no remedy starts an empty server")
    func noEmptyStart() {
        var facts = DoctorTests.healthy
        (facts.committed, facts.servers[0].mode) = (nil, nil)
        for place in [1, 2] {
            DoctorTests.stop(&facts.servers[place])
            (facts.servers[place].hasSnapshot, facts.servers[place].hasLog) = (false, false)
        }
        // An operator has stopped this one, and has edited its zoo.cfg.
        facts.servers[2].isStoppedOnPurpose = true
        facts.servers[2].editedKeys = ["syncLimit"]
        let findings = Doctor.examine(facts)
        #expect(
            Set(findings.map(\.code)).isSuperset(
                of: ["no-quorum", "server-silent", "server-down", "zoo-cfg-edited"]))
        for finding in findings {
            #expect(finding.remedy.plainText.hasPrefix("aviary recover "), "\(finding)")
            #expect(finding.repair == nil)
        }
    }

    @Test("a server that has just started gets time to copy the data")
    func youngServer() {
        var facts = DoctorTests.healthy
        facts.servers[2].mode = nil
        for (isYoung, verb) in [(true, "wait"), (false, "restart")] {
            facts.servers[2].age = isYoung ? 5 : 600
            let finding = Doctor.examine(facts).first { $0.code == "server-silent" }
            #expect(finding?.remedy.plainText.hasPrefix("aviary \(verb)") == true)
        }
    }

    @Test("after an interrupted restore, the next start is the remedy, not a recovery")
    func interruptedRestore() {
        var facts = DoctorTests.healthy
        facts.committed = nil
        for place in facts.servers.indices { DoctorTests.stop(&facts.servers[place]) }
        facts.servers[0].damage = "/d/version-2/log.1: holds 7"
        (facts.servers[1].hasSnapshot, facts.servers[1].hasLog) = (false, false)
        facts.isRestoreInterrupted = true
        let findings = Doctor.examine(facts)
        #expect(findings.first?.code == "restore-interrupted")
        #expect(findings.first?.remedy.plainText.hasPrefix("aviary up -e local ") == true)
        #expect(
            !findings.contains {
                $0.remedy.plainText.contains("aviary recover")
                    || $0.remedy.plainText.contains("aviary replace")
            })
        // A server that runs has the former data and must stop first.
        facts.servers[2].isRunning = true
        #expect(
            Doctor.examine(facts).first?.remedy.plainText.hasPrefix(
                "aviary down -e local && aviary up -e local ") == true)
    }

    @Test("after an interrupted recovery, only the same command helps")
    func interruptedRecovery() {
        var facts = DoctorTests.healthy
        facts.committed = nil
        facts.identity = "local.1"
        // This server has the only history that is left.
        DoctorTests.own(&facts.servers[0], ensemble: "local.2", server: 1)
        for place in [1, 2] {
            DoctorTests.stop(&facts.servers[place])
            (facts.servers[place].hasSnapshot, facts.servers[place].hasLog) = (false, false)
        }
        #expect(Doctor.examine(facts).contains { $0.code == "data-foreign" })
        facts.openRecovery = "--lost 2,3 --accept-loss"
        let findings = Doctor.examine(facts)
        #expect(findings.map(\.code) == ["recovery-interrupted"])
        #expect(
            findings.first?.remedy.plainText.hasPrefix(
                "aviary recover --lost 2,3 --accept-loss -e local ")
                == true)
    }

    @Test("damaged data is replaced while a majority works, and recovered otherwise")
    func damagedData() {
        func remedies(damaged: [Int], stopped: [Int] = []) -> [String: String] {
            var facts = DoctorTests.healthy
            for place in damaged + stopped { DoctorTests.stop(&facts.servers[place]) }
            for place in damaged { facts.servers[place].damage = "/d/version-2/log.1: holds 7" }
            return Dictionary(
                Doctor.examine(facts).map { ($0.code, $0.remedy.plainText) },
                uniquingKeysWith: { $1 })
        }
        let one = remedies(damaged: [0])
        #expect(one["data-damaged"]?.hasPrefix("aviary replace 1 ") == true)
        #expect(one["server-down"] == one["data-damaged"])
        #expect(one["no-margin"] == "aviary replace 1 -e local")
        let lost = remedies(damaged: [0, 1])
        #expect(lost["data-damaged"]?.hasPrefix("aviary recover ") == true)
        #expect(lost["no-quorum"] == lost["data-damaged"])
        // The second server only has to start.
        #expect(remedies(damaged: [0], stopped: [1])["no-quorum"] == "aviary start 2 -e local")
    }

    @Test("the last words of a server tell what is damaged")
    func lastWords() {
        let error = StorageError(.damaged, "holds 7", path: "/d/version-2/log.1", offset: 9)
        let line = "2026-12-23T06:17:05.123Z ERROR [myid:1] \(error)"
        #expect(StorageError.damage(in: line) == "/d/version-2/log.1 at offset 9: holds 7")
        let full = StorageError(.noSpace, "has no room", path: "/d/version-2/log.1")
        #expect(StorageError.damage(in: "ERROR \(full)") == nil)
        // Other threads write some lines before the server ends.
        let end = ["stopping", "purged 0 old snapshots", "binding to port", "Started AdminServer"]
        let log = ["INFO starting", line] + end.map { "INFO \($0)" }
        #expect(ServerFolder.failure(in: log.joined(separator: "\n")) == line)
        #expect(ServerFolder.failure(in: "ERROR \(full)\n" + end.joined(separator: "\n")) == nil)
    }
}
