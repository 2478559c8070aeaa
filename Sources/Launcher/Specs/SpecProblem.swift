// A problem in a spec: what it is, where it is, and how the user sees it.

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
        let head = "\(file):\(line):\(column): \(severity.rawValue): \(message)"
        let lines = TextFile.lines(TextFile.withoutMark(source))
        guard lines.indices.contains(line - 1) else { return head }
        let text = lines[line - 1]
        var margin = ""
        // Copy tabs into the margin, so that the caret is below the right character.
        for scalar in text.prefix(column - 1) { margin += scalar == "\t" ? "\t" : " " }
        return "\(head)\n\(String(text))\n\(margin)^"
    }
}
