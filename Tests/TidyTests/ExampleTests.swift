// Checks that the Swift code in the documentation compiles: each example must also stand in a file that
// the tests compile.

import Foundation
import Testing

/// The folders with compiled examples.
///
/// `test_swift_client.py` compiles them as an application too.
private let compiled = [
    "Tests/Client/AviaryClientTests/Examples/", "Tests/Client/AviaryRecipesTests/Examples/",
    "Tests/Interop/application/",
]

private let pages: [String] = {
    let folders = [
        "Documentation", "Sources/Client/AviaryClient/AviaryClient.docc",
        "Sources/Client/AviaryRecipes/AviaryRecipes.docc",
    ]
    return folders.flatMap { folder in
        let found = try? FileManager.default.subpathsOfDirectory(
            atPath: Project.top.appendingPathComponent(folder).path)
        return (found ?? []).filter { $0.hasSuffix(".md") }.sorted().map { "\(folder)/\($0)" }
    }
}()

/// Returns the examples in a text: their lines without margins and empty lines.
private func examples(in text: String) -> [[String]] {
    var found: [[String]] = []
    var example: [String]?
    for line in text.split(separator: "\n") {
        let line = line.drop { $0 == " " || $0 == "/" }
        if line.hasPrefix("```") {
            if let ended = example { found.append(ended) }
            example = example == nil && line == "```swift" ? [] : nil
        } else if !line.isEmpty {
            example?.append(String(line))
        }
    }
    return found
}

private let compiledLines: [[String]] = Project.tests
    .filter { file in compiled.contains { file.path.hasPrefix($0) } }
    .map { file in
        file.lines.map { String($0.drop { $0 == " " || $0 == "/" }) }.filter { !$0.isEmpty }
    }

@Test func `the Swift examples of the documentation compile`() throws {
    var texts = try pages.map { page in
        let url = Project.top.appendingPathComponent(page)
        return (page, try String(contentsOf: url, encoding: .utf8))
    }
    for file in Project.sources where ["AviaryClient", "AviaryRecipes"].contains(file.target) {
        texts.append((file.path, file.lines.joined(separator: "\n")))
    }
    var count = 0
    for (place, text) in texts {
        for example in examples(in: text) {
            count += 1
            let text = example.joined()
            if text.count(where: { $0 == "{" }) != text.count(where: { $0 == "}" }) {
                Issue.record("\(place): a brace is missing after '\(example.first ?? "")'")
            }
            let isCompiled = compiledLines.contains { lines in
                lines.indices.contains { lines[$0...].starts(with: example) }
            }
            if !isCompiled {
                Issue.record(
                    "\(place): put the example that begins with '\(example.first ?? "")' into \(compiled[0]) too"
                )
            }
        }
    }
    #expect(count > 10)
}
