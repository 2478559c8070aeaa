// A problem in a spec: what it is, where it is, and how the user sees it.

import Formats

/// A mistake in a spec, or a valid value that is probably not intended.
package struct SpecProblem: Equatable, Sendable {
    /// Whether the spec can be used in spite of the problem.
    package enum Severity: String, Equatable, Sendable {
        /// The spec cannot be used.
        case error
        /// The spec can be used.
        case warning
    }

    /// The severity: an error or a warning.
    package var severity: Severity
    /// The mistake, and the word that was probably meant, if one is similar.
    package var message: String
    /// The number of the line, from 1.
    package var line: Int
    /// The number of the column, from 1, in Unicode scalars.
    package var column: Int

    /// Returns the problem as compilers print it: position, message, source line, and a caret.
    package func rendered(file: String, source: String) -> String {
        let head =
            "\(file):\(line):\(column): \(severity.rawValue): "
            + PlainText.shortened(message, to: 2000)
        let lines = TextFile.lines(TextFile.withoutMark(source))
        guard lines.indices.contains(line - 1) else { return head }
        // Of a long line, only the part around the column is shown.
        let skipped = column > 200 ? column - 60 : 0
        let rest = lines[line - 1].dropFirst(skipped)
        let text =
            (skipped > 0 ? ["…"] : []) + Array(rest.prefix(240))
            + (rest.dropFirst(240).isEmpty ? [] : ["…"])
        // Copy tabs into the margin, so that the caret is below the right character.
        let margin = text.prefix(column - 1 - skipped + (skipped > 0 ? 1 : 0)).map {
            $0 == "\t" ? "\t" : " "
        }
        return "\(head)\n\(String(String.UnicodeScalarView(text)))\n\(margin.joined())^"
    }

    /// The most errors that are reported, and the most warnings.
    package static let countMax = 50

    /// Returns the first problems of each severity, and one that says how many are left out.
    static func first(of all: [SpecProblem]) -> [SpecProblem] {
        var (kept, seen) = ([SpecProblem](), [Severity: Int]())
        for var problem in all {
            let before = seen[problem.severity, default: 0]
            seen[problem.severity] = before + 1
            if before == countMax {
                let rest = all.count { $0.severity == problem.severity } - countMax
                problem.message =
                    "not shown, from here on: " + rest.counted("more \(problem.severity.rawValue)")
            }
            if before <= countMax { kept.append(problem) }
        }
        return kept
    }
}
