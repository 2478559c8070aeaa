import Formats

/// The syntax of systemd units, as systemd.syntax(7), systemd.unit(5) and systemd.exec(5) describe it.
package enum SystemdText {
    /// Returns the line that lets a unit wait for the volumes of these paths, also for those with `nofail`.
    package static func mounts(for paths: [String]) -> String {
        "RequiresMountsFor=" + paths.filter { $0.hasPrefix("/") }.map(quoted).joined(separator: " ")
    }

    /// Returns a word for `Environment=` or for a list of paths.
    package static func quoted(_ text: String) -> String {
        let inner = text.escaping { scalar in
            switch scalar {
            case "\"", "\\": "\\" + String(scalar)
            case "%": "%%"
            default:
                scalar.isControl
                    ? "\\u" + String(0x10000 + scalar.value, radix: 16).dropFirst() : nil
            }
        }
        return "\"\(inner)\""
    }

    /// Returns a word of a command behind its program; systemd replaces variables there.
    package static func argument(_ text: String) -> String { quoted(text.escaping(["$": "$$"])) }

    /// Returns a program with its arguments, for `ExecStart=`.
    package static func command(_ words: [String]) -> String {
        (words.prefix(1).map(quoted) + words.dropFirst().map(argument)).joined(separator: " ")
    }

    /// Returns the rest of a line that has no quotes, such as a comment or `WorkingDirectory=`.
    package static func unquoted(_ text: String) -> String {
        // A backslash at the very end would continue the line.
        PlainText.line(text).escaping(["%": "%%"]) + (text.unicodeScalars.last == "\\" ? " " : "")
    }

    /// Returns the line of an `EnvironmentFile=` for `NAME=VALUE`.
    package static func fileLine(_ variable: String) -> String {
        let name = variable.unicodeScalars.prefix { $0 != "=" }
        let value = String(variable.unicodeScalars.dropFirst(name.count + 1))
        let inner = value.escaping { "\"\\$`".unicodeScalars.contains($0) ? "\\\($0)" : nil }
        return "\(String(name))=\"\(inner)\"\n"
    }
}
