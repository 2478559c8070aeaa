/// Splits a JAAS file into words and punctuation.
struct LoginFileScanner {
    private let scalars: [Unicode.Scalar]
    private let file: String
    private var index = 0
    private var line = 1

    init(_ text: String, file: String) {
        self.scalars = Array(text.unicodeScalars)
        self.file = file
    }

    func problem(_ message: String) -> ConfigurationProblem {
        ConfigurationProblem(.error, message, file: file, line: line)
    }

    private mutating func advance() {
        if scalars[index] == "\n" { line += 1 }
        index += 1
    }

    private func starts(with text: String) -> Bool {
        scalars[index...].starts(with: text.unicodeScalars)
    }

    private mutating func skipBlanksAndComments() throws(ConfigurationProblem) {
        while index < scalars.count {
            if Blank.contains(scalars[index]) {
                advance()
            } else if scalars[index] == "#" || starts(with: "//") {
                while index < scalars.count, scalars[index] != "\n" { advance() }
            } else if starts(with: "/*") {
                while index < scalars.count, !starts(with: "*/") { advance() }
                guard index < scalars.count else { throw problem("a comment does not end") }
                index += 2
            } else {
                return
            }
        }
    }

    /// Skips `mark` if it comes next.
    ///
    /// Returns whether it did.
    mutating func skip(_ mark: Unicode.Scalar) throws(ConfigurationProblem) -> Bool {
        try skipBlanksAndComments()
        guard index < scalars.count, scalars[index] == mark else { return false }
        index += 1
        return true
    }

    mutating func isAtEnd() throws(ConfigurationProblem) -> Bool {
        try skipBlanksAndComments()
        return index == scalars.count
    }

    mutating func expect(_ mark: Unicode.Scalar) throws(ConfigurationProblem) {
        guard try skip(mark) else { throw problem("\(mark) is missing") }
    }

    mutating func word(_ what: String) throws(ConfigurationProblem) -> String {
        guard let word = try nextWord() else { throw problem("\(what) is missing") }
        return word
    }

    /// Returns the next word, with or without quotes in the file; nil if there is none.
    mutating func nextWord() throws(ConfigurationProblem) -> String? {
        try skipBlanksAndComments()
        guard index < scalars.count else { return nil }
        if scalars[index] == "\"" || scalars[index] == "'" { return try quoted(scalars[index]) }
        let start = index
        while index < scalars.count, !"{};=\"'".unicodeScalars.contains(scalars[index]),
            !Blank.contains(scalars[index]), !startsComment(afterWordAt: start)
        { index += 1 }
        guard index > start else { return nil }
        return String(String.UnicodeScalarView(scalars[start..<index]))
    }

    /// Whether a comment follows a word without a blank.
    ///
    /// Unlike in Java, a path or a password without quotes may contain these signs.
    private func startsComment(afterWordAt start: Int) -> Bool {
        guard starts(with: "//") || starts(with: "/*") else { return false }
        if starts(with: "// ") || starts(with: "/* ") { return true }
        let words = ["true", "false", "required", "requisite", "sufficient", "optional"]
        return index - start <= 10
            && words.contains(String(String.UnicodeScalarView(scalars[start..<index])).lowercased())
    }

    private mutating func quoted(_ mark: Unicode.Scalar) throws(ConfigurationProblem) -> String {
        index += 1
        var text = String.UnicodeScalarView()
        while index < scalars.count, scalars[index] != mark, scalars[index] != "\n" {
            let scalar = scalars[index]
            index += 1
            text.append(scalar == "\\" ? escaped() : scalar)
        }
        guard index < scalars.count, scalars[index] == mark else {
            throw problem("a quoted value does not end in its line")
        }
        index += 1
        return String(text)
    }

    /// Returns the character for an escape sequence in Java (`StreamTokenizer`): up to three octal
    /// digits, a control character, or the character itself.
    private mutating func escaped() -> Unicode.Scalar {
        guard index < scalars.count, scalars[index] != "\n" else { return "\\" }
        let first = scalars[index]
        index += 1
        guard ("0"..."7").contains(first) else {
            return LoginFileScanner.controls[first] ?? first
        }
        var value = first.value - 48
        for _ in 0..<(first <= "3" ? 2 : 1) {
            guard index < scalars.count, ("0"..."7").contains(scalars[index]) else { break }
            value = value * 8 + scalars[index].value - 48
            index += 1
        }
        return Unicode.Scalar(value) ?? "?"
    }

    private static let controls: [Unicode.Scalar: Unicode.Scalar] = [
        "a": "\u{7}", "b": "\u{8}", "f": "\u{c}", "n": "\n", "r": "\r", "t": "\t", "v": "\u{b}",
    ]
}
