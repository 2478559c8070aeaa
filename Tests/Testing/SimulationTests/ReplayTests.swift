import Foundation
import Testing

/// A seed determines the whole run, although each process has other hash values.
@Test(arguments: ["--peers", "--ensemble", "--planned", "--recipes"])
func `a seed gives the same run in every process`(kind: String) throws {
    // On macOS, a program of the toolchain loads the tests, so Tests/run.py names the folder.
    let programs =
        ProcessInfo.processInfo.environment["TEST_PROGRAMS"].map { URL(fileURLWithPath: $0) }
        ?? URL(fileURLWithPath: CommandLine.arguments[0]).deletingLastPathComponent()
    let program = programs.appendingPathComponent("simulate")
    func story() throws -> Data {
        let process = Process()
        process.executableURL = program
        process.arguments = [kind, "--seed", "3", "--trace"]
        let output = Pipe()
        process.standardOutput = output
        try process.run()
        let story = try output.fileHandleForReading.readToEnd() ?? Data()
        process.waitUntilExit()
        return story
    }
    let first = try story()
    #expect(first.count > 10_000)
    #expect(try story() == first)
}
