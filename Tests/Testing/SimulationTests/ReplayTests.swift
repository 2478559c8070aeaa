import Foundation
import Testing

/// A seed determines the whole run, although each process has other hash values.
@Test(arguments: ["--peers", "--ensemble", "--planned", "--recipes"])
func `a seed gives the same run in every process`(kind: String) throws {
    let program = URL(fileURLWithPath: CommandLine.arguments[0])
        .deletingLastPathComponent().appendingPathComponent("simulate")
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
