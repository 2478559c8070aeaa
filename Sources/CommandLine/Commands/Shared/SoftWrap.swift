/// Makes a terminal break long lines between words.
///
/// It fills each row with spaces and adds no newline, so a command that the user copies stays one line.
enum SoftWrap {
    static func text(_ text: String, width: Int) -> String {
        text.split(separator: "\n", omittingEmptySubsequences: false).map { line($0, width) }
            .joined(separator: "\n")
    }

    private static func line(_ line: Substring, _ width: Int) -> String {
        guard width >= 20, line.count > width else { return String(line) }
        var (result, column, isQuoted) = ("", 0, false)
        for word in line.split(separator: " ", omittingEmptySubsequences: false) {
            let (size, left) = (columns(of: word), width - column)
            // More spaces would change a quoted path.
            if size > left, size <= width, !isQuoted {
                result += String(repeating: " ", count: left)
                column = 0
            }
            result += word + " "
            column = (column + size + 1) % width
            isQuoted =
                (isQuoted || word.hasPrefix("'") && word != "'aviary")
                && !word.dropFirst().contains("'")
        }
        return String(result.dropLast())
    }

    /// Returns the width of a word without its codes for colours.
    private static func columns(of word: Substring) -> Int {
        let parts = word.split(separator: "\u{1b}", omittingEmptySubsequences: false)
        return parts.dropFirst().reduce(parts[0].count) {
            $0 + $1.drop { $0 != "m" }.dropFirst().count
        }
    }
}
