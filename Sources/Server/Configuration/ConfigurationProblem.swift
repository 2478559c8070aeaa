import Formats

/// An error or a warning about a configuration.
package struct ConfigurationProblem: Error, Equatable, Sendable {
    /// Whether the server can still start: it can with a warning.
    package enum Severity: Sendable {
        case warning
        case error
    }
    package var severity: Severity
    /// The file that contains the problem.
    package var file: String
    /// The line, counted from 1; nil if the problem concerns the whole file.
    package var line: Int?
    /// The problem and its remedy.
    package var message: String
    package init(_ severity: Severity, _ message: String, file: String, line: Int?) {
        self.severity = severity
        self.file = file
        self.line = line
        self.message = message
    }
}

extension ConfigurationProblem: CustomStringConvertible {
    /// The text `file:line: error: message`.
    package var description: String {
        let place = line.map { "\(file):\($0)" } ?? file
        return "\(place): \(severity == .error ? "error" : "warning"): "
            + PlainText.shortened(message, to: 2000)
    }
}

/// Finds the most similar word, for suggestions after a typing error.
package enum NearestWord {
    /// Returns the candidate with the fewest edits; nil if none is similar enough.
    package static func of(_ word: String, in candidates: some Sequence<String>) -> String? {
        let wanted = Array(word.lowercased().utf8)
        let editsMax = max(1, wanted.count / 3)
        // Each byte that one word has more than the other is an edit.
        return candidates.filter { abs($0.utf8.count - wanted.count) <= editsMax }
            .map { (edits: distance(wanted, Array($0.lowercased().utf8)), word: $0) }
            .filter { $0.edits <= editsMax }.min { $0 < $1 }?.word
    }

    /// Returns the number of insertions, deletions, replacements and swaps of neighbours between two
    /// words.
    static func distance(_ left: [UInt8], _ right: [UInt8]) -> Int {
        var before: [Int] = []
        var row = Array(0...right.count)
        for (index, byte) in left.enumerated() {
            var next = [index + 1]
            for column in right.indices {
                var least = min(
                    row[column] + (byte == right[column] ? 0 : 1), row[column + 1] + 1,
                    next[column] + 1)
                if index > 0, column > 0, byte == right[column - 1],
                    left[index - 1] == right[column]
                {
                    least = min(least, before[column - 1] + 1)
                }
                next.append(least)
            }
            (before, row) = (row, next)
        }
        return row[right.count]
    }
}
