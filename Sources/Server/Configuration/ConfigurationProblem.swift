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
        return "\(place): \(severity == .error ? "error" : "warning"): \(message)"
    }
}

/// Finds the most similar word, for suggestions after a typing error.
package enum NearestWord {
    /// Returns the candidate with the fewest edits; nil if none is similar enough.
    package static func of(_ word: String, in candidates: some Sequence<String>) -> String? {
        let wanted = word.lowercased()
        var best: (word: String, distance: Int)?
        for candidate in candidates.sorted() {
            let distance = distance(Array(wanted.utf8), Array(candidate.lowercased().utf8))
            if distance < best?.distance ?? .max { best = (candidate, distance) }
        }
        guard let best, best.distance <= max(1, wanted.utf8.count / 3) else { return nil }
        return best.word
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
