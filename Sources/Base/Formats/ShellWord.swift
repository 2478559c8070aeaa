/// Formats text for commands that people copy into a shell.
package enum ShellWord {
    /// Returns the text as one word, in quotes if it has characters that a shell would interpret.
    package static func quoted(_ text: String) -> String {
        let isPlain = text.utf8.allSatisfy { byte in
            UInt8(ascii: "a")...UInt8(ascii: "z") ~= byte | 0x20
                || UInt8(ascii: "-")...UInt8(ascii: "9") ~= byte || byte == UInt8(ascii: "_")
        }
        guard !isPlain || text.isEmpty else { return text }
        let inner = text.escaping { scalar in
            if scalar == "'" { return #"'\''"# }
            // A message could not show these. A newline stays, because `$(…)` would drop it.
            guard scalar.isControl, scalar != "\n" else { return nil }
            let digits = String(scalar).utf8.map { "\\" + String($0, radix: 8) }
            return "'\"$(printf '\(digits.joined())')\"'"
        }
        return "'\(inner)'"
    }

    /// Returns one line as one word for a login shell, which can also be fish or csh.
    ///
    /// Between single quotes, fish reads backslashes and csh reads exclamation marks.
    package static func quotedForAnyShell(_ text: String) -> String {
        "'" + text.escaping(["'": #"'\''"#, "\\": #"'\\'"#, "!": #"'\!'"#]) + "'"
    }
}
