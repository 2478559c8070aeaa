import Foundation
import Quorum

/// A file in Scenarios/: paragraphs of verbs, each followed by a line of dashes and the resulting
/// events.
///
/// Lines that begin with `#` are comments. SIMULATION.md describes the verbs.
struct ScenarioFile: CustomStringConvertible, Sendable {
    private static let separator = "----"

    let url: URL
    var description: String { url.lastPathComponent }

    static var all: [ScenarioFile] {
        let folder = URL(filePath: #filePath).deletingLastPathComponent()
            .appending(path: "Scenarios")
        let names = (try? FileManager.default.contentsOfDirectory(atPath: folder.path())) ?? []
        return names.filter { $0.hasSuffix(".txt") }.sorted().map {
            ScenarioFile(url: folder.appending(path: $0))
        }
    }

    /// Performs the verbs, and returns the text with the present events after each paragraph.
    static func perform(_ text: String, _ trial: RuleTrial = RuleTrial()) throws(ScenarioMistake)
        -> String
    {
        let scenario = Scenario()
        scenario.trial = trial
        var paragraphs: [String] = []
        for paragraph in text.components(separatedBy: "\n\n") {
            var lines = paragraph.components(separatedBy: "\n").filter { !$0.isEmpty }
            lines = Array(lines.prefix { $0 != separator })
            let verbs = lines.filter { !$0.hasPrefix("#") }
            if !verbs.isEmpty { lines.append(separator) }
            scenario.paragraphStart = scenario.now
            for verb in verbs { lines += try scenario.perform(ScenarioVerb(verb)) }
            paragraphs.append(lines.joined(separator: "\n"))
        }
        return paragraphs.joined(separator: "\n\n") + "\n"
    }
}
