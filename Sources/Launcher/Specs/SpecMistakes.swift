// Mistakes that the messages of the YAML parser would not explain: another kind of file, or a
// character that only looks like a space.

import Configuration
import Formats
import Messages

/// Explains the mistakes in a text that should be a spec.
package struct SpecMistakes {
    private let text: String
    private let file: String
    private let lines: [Substring.UnicodeScalarView]

    package init(_ text: String, file: String) {
        self.text = text
        self.file = file
        lines = TextFile.lines(text)
    }

    /// The problem if the whole file is something else than a spec.
    package var ofWhole: SpecProblem? {
        guard !text.unicodeScalars.contains("\0") else {
            return problem("The file is not UTF-8. Save it as UTF-8", line: 1, column: 1)
        }
        let contents = lines.map(content)
        guard let first = contents.firstIndex(where: { !$0.isEmpty }) else {
            return problem(
                "The file is empty. The shortest spec is: servers: 3", line: 1, column: 1)
        }
        let isSpec = contents.contains { $0.hasPrefix("config:") || $0.hasPrefix("servers:") }
        guard !isSpec, let setting = contents.firstIndex(where: isSetting) else { return nil }
        let remedy = Remedy(.import, [file.isEmpty ? "FILE" : ShellWord.quoted(file)])
        return problem(
            "This is a zoo.cfg. Make a spec of it: " + remedy.command(),
            line: max(first, setting) + 1, column: 1)
    }

    /// Returns the line without white space at its ends; empty for a comment.
    private func content(_ line: Substring.UnicodeScalarView) -> String {
        let blank = { (scalar: Unicode.Scalar) in scalar.properties.isWhitespace }
        var rest = line.drop(while: blank)
        while let last = rest.last, blank(last) { rest.removeLast() }
        return rest.first == "#" ? "" : String(rest)
    }

    /// Whether the line is a setting of zoo.cfg: a known key, then `=`.
    private func isSetting(_ line: String) -> Bool {
        guard let equals = line.firstIndex(of: "=") else { return false }
        let key = String(line[..<equals].filter { $0 != " " })
        return KnownKeys.isKnown(key) || key.hasPrefix("server.")
    }

    /// Turns an error of the YAML parser into advice for the user.
    package func explaining(_ message: String, line: Int, column: Int) -> SpecProblem {
        if let blank = blanks.last(where: { $0.line <= line }) { return blank }
        if let open = placeholders.first(where: { $0.line == line }) {
            return problem(open.message, line: line, column: column)
        }
        let words: String
        let start = lines.indices.contains(line - 1) ? String(lines[line - 1].prefix(3)) : ""
        if start.hasPrefix("\t") {
            words = "This line begins with a tab. Indent it with spaces"
        } else if start == "```" {
            words = "This line belongs to the page that the text was copied from. Remove it"
        } else if message.contains("cannot start any token") {
            words = "A value cannot begin with @ or `. Put it in quotes"
        } else if message.contains("expected alphabetic") {
            words = "A value cannot begin with * or &. Put it in quotes"
        } else if message.contains("mapping values are not allowed") {
            words =
                "A key is not expected here. Indent this line and the one above like their neighbours"
        } else {
            words = message
        }
        return problem(words, line: line, column: column)
    }

    /// Returns the problems, or better explanations of them.
    ///
    /// If a line has a character that only looks like a space, that character is its only mistake.
    package func explaining(_ problems: [SpecProblem], isMapping: Bool) -> [SpecProblem] {
        let blanks = blanks
        let problems = SpecProblem.first(of: (problems + placeholders).sorted { $0.line < $1.line })
        guard !blanks.isEmpty else { return problems }
        var found: [SpecProblem] = []
        for problem in problems {
            let blank = blanks.first { $0.line == problem.line || !isMapping }
            let better = problem.severity == .error ? blank ?? problem : problem
            if !found.contains(better) { found.append(better) }
        }
        return found
    }

    /// A warning for each line in which a template has left a placeholder, outside comments.
    private var placeholders: [SpecProblem] {
        lines.enumerated().compactMap { number, line in
            let text = content(line)
            let code = text.firstRange(of: " #").map { String(text[..<$0.lowerBound]) } ?? text
            return Placeholder.warning(about: code).map {
                SpecProblem(severity: .warning, message: $0, line: number + 1, column: 1)
            }
        }
    }

    /// Characters that look like spaces but are none in YAML, outside comments and quotes.
    private var blanks: [SpecProblem] {
        let names: [Unicode.Scalar: String] = [
            "\u{A0}": "a no-break space", "\u{202F}": "a no-break space",
            "\u{2007}": "a no-break space", "\u{3000}": "a wide space",
            "\u{200B}": "an invisible character", "\u{FEFF}": "an invisible character",
        ]
        var found: [SpecProblem] = []
        for (number, line) in lines.enumerated() {
            var quote: Unicode.Scalar?
            for (place, scalar) in line.enumerated() {
                if scalar == quote {
                    quote = nil
                } else if quote == nil, scalar == "\"" || scalar == "'" {
                    quote = scalar
                } else if quote == nil, scalar == "#" {
                    break
                } else if quote == nil, let name = names[scalar] {
                    found.append(
                        problem(
                            "Column \(place + 1) is \(name), as copied from a web page. Type a normal "
                                + "space", line: number + 1, column: place + 1))
                    break
                }
            }
        }
        return found
    }

    private func problem(_ message: String, line: Int, column: Int) -> SpecProblem {
        SpecProblem(severity: .error, message: message, line: line, column: column)
    }
}
