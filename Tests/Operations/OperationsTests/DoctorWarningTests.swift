// The doctor's findings about the warnings of servers, and about trees that differ.

import Configuration
import ServerProbes
import Testing

@testable import EnsembleDoctor
@testable import ServerHosts

@Suite("Doctor, warnings of servers")
struct DoctorWarningTests {
    @Test func `equal warnings are one finding, and those without a sentence are counted`() {
        let figures = ServerFigures(
            "zk_files_finding_1\twarning: log.8 is empty\n"
                + "zk_acls_finding_1\twarning: /a has no known ACL\n")
        var facts = DoctorTests.healthy
        for place in [0, 2] { facts.servers[place].warnings = figures.warnings }
        facts.servers[2].earlyWarnings = ["files": 3, "acls": 1]
        let findings = Doctor.examine(facts)
        #expect(findings.map(\.code) == ["files-damaged", "files-damaged", "acl-unknown"])
        #expect(findings.map(\.server) == [3, nil, nil])
        #expect(findings.first?.text.hasSuffix("The log names 2 more") == true)
        #expect(findings.last?.text == "servers 1, 3: /a has no known ACL")
    }

    @Test func `a recent fault is a hint, unless its server is still sick`() {
        var facts = DoctorTests.healthy
        facts.servers[1].incident = "its process stalled"
        #expect(Doctor.examine(facts).map(\.text) == ["server 2: its process stalled"])
        #expect(Doctor.examine(facts).map(\.severity) == [.hint])
        facts.servers[1].warnings = [ServerWarning(.health, "its disk hangs")]
        #expect(Doctor.examine(facts).map(\.code) == ["server-sick"])
    }

    @Test func `open quorum ports are reported, also for a release that does not tell`() {
        var facts = DoctorTests.healthy
        facts.servers[0].hasOpenQuorumPorts = true
        facts.servers[1].hasOpenQuorumPorts = nil
        let findings = Doctor.examine(facts)
        #expect(findings.map(\.code) == ["quorum-ports-open"])
        #expect(findings.first?.text.contains("servers 1, 2 ") == true)
        facts.servers[0].warnings = [ServerWarning(.secret, "that waits for server 2")]
        facts.servers[1].settings.quorumLogin.isDemanded = true
        #expect(Doctor.examine(facts).map(\.code) == ["secret-waiting"])
    }

    @Test func `trees are compared at the newest zxid that two servers have`() {
        func groups(_ texts: String...) -> [[Int]] {
            let trees = texts.enumerated().map { ($0 + 1, TreeDigests($1)) }
            return TreeDigests.groups(of: Dictionary(uniqueKeysWithValues: trees))
        }
        #expect(groups("80: 1\n85: 2", "80: 1\n86: 3", "hash is not executed").isEmpty)
        #expect(groups("80: 9\n100: 2", "80: 1\n100: 2").isEmpty)
        #expect(groups("85: -1", "85: 2", "85: 2") == [[2, 3], [1]])
        // Server 2 agreed with both before they differed, so it decides nothing.
        #expect(groups("80: 1\n85: 2", "80: 1", "80: 1\n85: 3") == [[1], [3]])
    }

    @Test func `no server is given up unless a majority agrees`() {
        var facts = DoctorTests.healthy
        facts.treeGroups = [[1], [3]]
        #expect(Doctor.examine(facts).first?.remedy.plainText.hasPrefix("# choose") == true)
        DoctorTests.stop(&facts.servers[1])
        let finding = Doctor.examine(facts).first { $0.code == "tree-differs" }
        #expect(finding?.remedy.plainText == "aviary start 2 -e local")
    }
}
