/// A line whose quotes leave open what the user means.
enum QuoteMistake: Error, Equatable {
    /// The line ends within this quote.
    case notClosed(Unicode.Scalar)
    /// Text follows this closing quote, whose column counts from 1.
    case textAfter(Unicode.Scalar, column: Int)

    var failure: CommandFailure {
        switch self {
        case .notClosed(let quote):
            CommandFailure("The quote \(quote) is not closed, so the line was not run.")
        case .textAfter(let quote, let column):
            CommandFailure(
                "Text follows the closing quote \(quote) in column \(column), so the line was not run. "
                    + "Put data that contains \(quote) between \(quote == "'" ? "double" : "single") quotes."
            )
        }
    }
}

/// Splits a line into words at spaces and tabs.
///
/// A word that begins with a single or a double quote ends with the next quote of that kind. All other
/// quotes are ordinary characters. A line that begins with `#` is a comment and has no words.
func commandLineWords(_ line: String) throws(QuoteMistake) -> [String] {
    func isSpace(_ scalar: Unicode.Scalar) -> Bool { scalar == " " || scalar == "\t" }
    // As a `Character`, a quote with a combining accent after it would be no quote.
    let all = line.unicodeScalars
    var rest = all.drop(while: isSpace)
    guard rest.first != "#" else { return [] }
    var words: [String] = []
    while let first = rest.first {
        let isQuoted = first == "'" || first == "\""
        let word =
            isQuoted ? rest.dropFirst().prefix { $0 != first } : rest.prefix { !isSpace($0) }
        rest = rest[word.endIndex...]
        if isQuoted {
            guard rest.popFirst() != nil else { throw .notClosed(first) }
            guard rest.first.map(isSpace) ?? true else {
                throw .textAfter(first, column: all[..<rest.startIndex].count)
            }
        }
        words.append(String(word))
        rest = rest.drop(while: isSpace)
    }
    return words
}
