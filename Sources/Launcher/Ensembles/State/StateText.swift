import Formats
import Specs

/// The parts of the state's files that are no fields: versions, and what a later release has added.
enum StateText {
    // Earlier releases skip these two lines of a spec, and drop them when they save it.
    private static let version = "version 1"
    private static let end = "end "

    static func isNewer(_ text: String, isSpec: Bool) -> Bool {
        guard isSpec else {
            return text.hasPrefix("{") && (JSONFile.value(text) as Version?)?.version ?? 1 > 1
        }
        // The last line can be cut.
        return text.split(separator: "\n", omittingEmptySubsequences: false).dropLast().contains {
            $0.hasPrefix("version ") && $0 != version
                || $0.hasPrefix("runtime ") && RuntimeKind(rawValue: String($0.dropFirst(8))) == nil
        }
    }

    private struct Version: Decodable { let version: Int }

    /// Whether a spec has the random end line, so that no other write gives the same text.
    static func isUnique(spec text: String) -> Bool { text.contains("\n" + end) }

    static func isWhole(spec text: String) -> Bool {
        text.hasSuffix("\n") && (isUnique(spec: text) || !text.contains("\n\(version)\n"))
    }

    /// Returns the file for the lines `new`, with each key of `old` that is not in `known`.
    static func spec(_ new: String, _ old: String, _ known: String) -> String {
        func key(_ line: Substring) -> Substring {
            line.prefix { $0 != (line.hasPrefix("ssh ") ? "=" : " ") }
        }
        let keys = Set("\(known)\(new)\(version)\n\(end)".split(separator: "\n").map(key))
        var lines =
            new.split(separator: "\n")
            + old.split(separator: "\n").filter { !keys.contains(key($0)) }
        lines.insert(version[...], at: 1)
        return lines.joined(separator: "\n") + "\n\(end)\(UInt64.random(in: .min ... .max))\n"
    }

    /// Does the same for the fields of an object, or of the entries of a list; other text stays.
    static func json(_ new: String, _ old: String, _ known: String) -> String {
        guard old != known, let old = JSONValue(parsing: old), let next = JSONValue(parsing: new)
        else { return new }
        let known = JSONValue(parsing: known) ?? .null
        guard case .list(let entries) = next else {
            return next.adding(old.fields.filter { known[$0.name] == nil && next[$0.name] == nil })
                .text + "\n"
        }
        let whole = Dictionary(zip(known.elements.map(\.text), old.elements)) { $1 }
        return JSONValue.list(entries.map { whole[$0.text] ?? $0 }).text + "\n"
    }
}
