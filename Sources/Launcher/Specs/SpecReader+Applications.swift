import AviaryJute
import AviaryRecords
package import Configuration
package import Messages
import YAML

extension Applications {
    /// Reads the value of the key from a text of its own, as the chart gives it to pods.
    package init(spec text: String) throws(LauncherError) {
        var reader = SpecReader()
        guard let found = reader.applications(try? YAMLParser.parse(text)),
            reader.problems.allSatisfy({ $0.severity == .warning })
        else {
            throw LauncherError(
                .wrong,
                reader.problems.first { $0.severity == .error }?.message
                    ?? "applications is no YAML")
        }
        self = found
    }
}

extension SpecReader {
    /// The leader looks through all of them for each new znode.
    static let applicationCountMax = 100
    private static let pathCountMax = 300

    mutating func applications(_ node: YAMLNode?) -> Applications? {
        guard let node else { return nil }
        if runtime == .external {
            note("applications is for servers that the launcher or the chart starts", at: node)
        }
        if case .scalar(let word, _) = node.content, ["off", "false"].contains(word.lowercased()) {
            return .off
        }
        guard case .mapping(let entries) = node.content, entries.count <= Self.applicationCountMax
        else {
            note(
                "applications has at most \(Self.applicationCountMax) names, as in {solr: {path: /solr}}. "
                    + "Write {} to serve no application, or off to serve every client", at: node)
            return nil
        }
        var all: [Application] = []
        for entry in entries {
            guard let new = application(entry.key, entry.value) else { continue }
            if let other = all.first(where: {
                $0.paths.contains(where: new.owns) || new.paths.contains(where: $0.owns)
            }) {
                note(
                    "the paths of \(other.name) and \(new.name) overlap. Give each a subtree of its own",
                    at: entry.value)
            } else if let other = all.first(where: { $0.isProved(by: new.identities) }) {
                note(
                    "\(other.name) and \(new.name) have the same certificate or login",
                    at: entry.value)
            }
            for name in new.reads where !entries.contains(where: { $0.key == name }) {
                note(
                    "\(new.name) reads \(name), which is the name of no application",
                    at: entry.value)
            }
            all.append(new)
            guard all.reduce(0, { $0 + $1.paths.count }) <= Self.pathCountMax else {
                note(
                    "all applications together have at most \(Self.pathCountMax) paths",
                    at: entry.value)
                return nil
            }
        }
        return .only(all.sorted { $0.name < $1.name })
    }

    private mutating func application(_ name: String, _ node: YAMLNode) -> Application? {
        if !SpecParser.isName(name) || name.count > 64 {
            note(
                "an application's name has at most 64 letters, digits, '.', '_' and '-': \(name)",
                at: node)
        }
        let values = fields(
            node, of: "the application \(name)", known: SpecForm.application.names)
        if values["path"] == nil, values["reads"] == nil {
            note("\(name) needs a path, as in {path: /\(name)}", at: node)
        }
        let subjects = texts(values["certificate"], "certificate").map(Self.subject)
        let logins = texts(values["login"], "login")
        for (key, words) in [("certificate", subjects), ("login", logins)] {
            guard let node = values[key], let word = words.first(where: { $0.contains("*") }) else {
                continue
            }
            note(
                "\(word) is no pattern: it matches only this very name", at: node,
                severity: .warning)
        }
        if let node = values["certificate"],
            subjects.contains(where: {
                !$0.contains("=") || $0.hasPrefix("/") || $0.contains(" = ")
                    || $0.replacing("\\, ", with: "").contains(", ")
            })
        {
            note(
                "certificate is a subject without spaces between its parts, as in \"CN=\(name),O=Example\", or the whole line of 'openssl x509 -noout -subject'",
                at: node)
        }
        let limits =
            values["quota"].map { fields($0, of: "quota", known: SpecForm.quota.names) } ?? [:]
        let quota = Application.Quota(
            znodes: integer(limits["znodes"], "znodes", in: 1...Int(Int32.max)),
            bytes: size(limits["bytes"]))
        var paths: [Path] = []
        for path in texts(values["path"], "path").map({ Path($0) }) {
            guard isSubtree(path, of: name, at: values["path"] ?? node) else { return nil }
            if let other = paths.first(where: { $0.isWithin(path) || path.isWithin($0) }) {
                note("the paths \(other) and \(path) overlap. Keep the shorter one", at: node)
            }
            paths.append(path)
        }
        let reads = texts(values["reads"], "reads")
        if reads.contains(name) {
            note("reads names other applications, not \(name) itself", at: node)
        }
        return Application(
            name, paths: paths, reads: reads, subjects: subjects, logins: logins, quota: quota)
    }

    private mutating func isSubtree(_ path: Path, of name: String, at node: YAMLNode) -> Bool {
        guard path.isValid, path != .root, !path.isWithin("/zookeeper"), path.bytes.count <= 1000
        else {
            note(
                "path must be like /\(name): below /, outside /zookeeper, and without a last slash. Several paths are a list: [/a, /b]",
                at: node)
            return false
        }
        if path.description.contains("*") || path.description.contains(",/") {
            note(
                "\(path) is one znode with all below it, and no pattern. Several paths are a list: [/a, /b]",
                at: node,
                severity: .warning)
        }
        return true
    }

    /// Returns a subject as servers write it, also from the forms in which openssl prints it.
    private static func subject(_ text: String) -> String {
        let isPrinted = text.hasPrefix("subject=")
        let name = text.trimmingPrefix("subject=").drop { $0 == " " }
        // A quoted value can have commas. Without the prefix, `A=b, C=d` does not show its order.
        let hasSpaces = name.replacing("\\, ", with: "").contains(", ")
        guard !name.contains("\""), isPrinted || !hasSpaces || name.contains(" = ") else {
            return String(name)
        }
        let separator = name.hasPrefix("/") ? "/" : hasSpaces ? ", " : ","
        let parts = name.split(separator: separator).map { part in
            let key = part.prefix { $0 != "=" && $0 != " " }
            let isKnown = ["cn", "o", "ou", "c", "l", "st", "dc", "uid"].contains(key)
            let rest = part.dropFirst(key.count).replacing(" = ", with: "=", maxReplacements: 1)
            return (isKnown && rest.hasPrefix("=") ? key.uppercased() : String(key)) + rest
        }
        return (separator == "," ? parts : parts.reversed()).joined(separator: ",")
    }

    /// Reads one text, or a list of them.
    private mutating func texts(_ node: YAMLNode?, _ what: String) -> [String] {
        guard let node, case .sequence(let items) = node.content else {
            return text(node, what).map { [$0] } ?? []
        }
        if !(1...100).contains(items.count) { note("\(what) has 1 to 100 entries", at: node) }
        return items.prefix(100).compactMap { text($0, what) }
    }

    private mutating func size(_ node: YAMLNode?) -> Int? {
        guard let node, let text = text(node, "bytes") else { return nil }
        let units = [
            "": 1, "k": 1000, "m": 1_000_000, "g": 1_000_000_000, "ki": 1 << 10, "mi": 1 << 20,
            "gi": 1 << 30,
        ]
        let digits = text.prefix(while: \.isNumber),
            rest = text.dropFirst(digits.count).drop { $0 == " " }.lowercased()
        guard let unit = units[rest.hasSuffix("b") ? String(rest.dropLast()) : rest],
            let number = Int(digits),
            (1...(1 << 50) / unit).contains(number)
        else {
            note(
                "bytes must be a whole number with or without a unit, such as 500MB or 2GiB",
                at: node)
            return nil
        }
        return number * unit
    }
}

extension SpecDifference {
    package static func between(applications old: Applications?, _ new: Applications?)
        -> [SpecDifference]
    {
        guard let new, new != old ?? .off else { return [] }
        let texts =
            new.all.filter { old?[$0.name] != $0 }.map {
                "application \($0.name) \(old?[$0.name] == nil ? "is added" : "changes")"
            }
            + (old?.all ?? []).filter { new[$0.name] == nil }.map {
                "application \($0.name) is removed"
            }
        return
            (new == .off
            ? ["applications are turned off"]
            : texts.isEmpty ? ["no application is served"] : texts)
            .map { SpecDifference(kind: .reach, text: $0, isAboutAccess: true) }
    }
}
