/// Makes text safe to show, whoever has written its parts: each control character becomes `?`.
///
/// The writers of logs and messages call this, so their callers need not.
package enum PlainText {
    /// Returns the text as one line.
    package static func line(_ text: String) -> String { cleaned(text, keeping: []) }

    /// Returns one line whose fields are separated by tabs.
    package static func fields(_ text: String) -> String { cleaned(text, keeping: ["\t"]) }

    /// Returns the text with its lines and tabs.
    package static func lines(_ text: String) -> String {
        isPlain(text) ? text : cleaned(text.replacing("\r\n", with: "\n"), keeping: ["\n", "\t"])
    }

    /// Returns the text with its lines, tabs and the colours that this program uses.
    package static func coloured(_ text: String) -> String {
        let parts = text.unicodeScalars.split(separator: "\u{1b}", omittingEmptySubsequences: false)
        return parts.enumerated().map { place, part in
            let isColour = colours.contains { part.starts(with: $0.unicodeScalars) }
            return (place == 0 ? "" : isColour ? "\u{1b}" : "?") + lines(String(part))
        }.joined()
    }

    /// Returns one line of at most 200 scalars, for a name inside a sentence.
    package static func short(_ text: String) -> String { line(shortened(text, to: 200)) }

    /// Returns the text without its middle if it has more than `count` scalars.
    package static func shortened(_ text: String, to count: Int) -> String {
        let scalars = text.unicodeScalars
        guard text.utf8.count > count, !scalars.dropFirst(count).isEmpty else { return text }
        return String(scalars.prefix(count / 2)) + "…" + String(scalars.suffix(count / 2))
    }

    private static let colours = ["[0m", "[1;32m"] + (31...36).map { "[\($0)m" }

    private static func isPlain(_ text: String) -> Bool {
        text.utf8.allSatisfy { $0 >= 0x20 && $0 < 0x7f }
    }

    private static func cleaned(_ text: String, keeping kept: [Unicode.Scalar]) -> String {
        isPlain(text) ? text : text.escaping { $0.isControl && !kept.contains($0) ? "?" : nil }
    }
}
