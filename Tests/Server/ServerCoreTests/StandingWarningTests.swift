import Testing

@testable import ServerCore

/// `mntr` has the sentences of the warnings that hold.
struct StandingWarningTests {
    @Test func `problems of the files, each in one line and at most ten`() throws {
        let server = try StandaloneServer()
        #expect(try !server.word("mntr").contains("_finding_"))
        server.replica.warnings.fileProblems = (1...12).map { "log.\($0)\tis\nempty" }
        let lines = try server.word("mntr").split(separator: "\n")
        #expect(lines.contains("zk_files_early_warnings\t12"))
        #expect(lines.contains("zk_files_finding_10\twarning: log.10 is empty"))
        #expect(lines.count { $0.hasPrefix("zk_files_finding_") } == 10)
    }
}
