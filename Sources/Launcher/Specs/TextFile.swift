// Splits the text of a spec into lines, for messages about mistakes.

/// Reads text with any kind of line ends.
package enum TextFile {
    /// Returns the text without its byte-order mark.
    package static func withoutMark(_ text: String) -> String {
        guard text.unicodeScalars.first == "\u{FEFF}" else { return text }
        return String(text.unicodeScalars.dropFirst())
    }

    /// Returns the lines, which can end with LF, CR or both.
    package static func lines(_ text: String) -> [Substring.UnicodeScalarView] {
        var lines: [Substring.UnicodeScalarView] = []
        let scalars = Substring(text).unicodeScalars
        var start = scalars.startIndex
        var place = start
        while place < scalars.endIndex {
            let next = scalars.index(after: place)
            guard scalars[place] == "\n" || scalars[place] == "\r" else {
                place = next
                continue
            }
            lines.append(scalars[start..<place])
            let isPair =
                scalars[place] == "\r" && next < scalars.endIndex && scalars[next] == "\n"
            place = isPair ? scalars.index(after: next) : next
            start = place
        }
        return lines + [scalars[start...]]
    }
}
