// Reads the values of a spec from YAML nodes. It records each mistake and continues.

import Configuration
package import YAML

/// Reads values from nodes, and collects the problems.
package struct SpecReader {
    package var problems: [SpecProblem] = []
    /// The first port of the ensemble, if the spec sets it.
    package var portBase: Int?
    /// Where relative paths start; nil if all paths must be absolute.
    var folders: SpecFolders?
    var runtime = RuntimeKind.process
    /// The keys of zoo.cfg of each server, after those of the ensemble.
    var configs: [[ConfigEntry]] = []

    package mutating func note(
        _ message: String, at node: YAMLNode, severity: SpecProblem.Severity = .error
    ) {
        problems.append(
            SpecProblem(
                severity: severity, message: message, line: node.line, column: node.column))
    }

    /// Returns the end of a message: the similar word, or else all known words.
    package static func hint(_ word: String, _ known: [String]) -> String {
        if let nearest = NearestWord.of(word, in: known) { return "; did you mean \(nearest)?" }
        return "; known: \(known.joined(separator: ", "))"
    }

    /// Returns the values of a mapping by key, and reports unknown keys.
    package mutating func fields(_ node: YAMLNode, of what: String, known: [String]) -> [String:
        YAMLNode]
    {
        guard case .mapping(let entries) = node.content else {
            let forms = [
                "the spec": "A spec has keys with values. The shortest is: servers: 3",
                "a server": "Write each server as {id: 1}, or only: servers: 3",
                "ports": "Write ports as {client: 2181}",
            ]
            note(forms[what] ?? "\(what) must have keys with values, as in {KEY: VALUE}", at: node)
            return [:]
        }
        var fields: [String: YAMLNode] = [:]
        for entry in entries {
            if known.contains(entry.key) {
                fields[entry.key] = entry.value
            } else {
                problems.append(
                    SpecProblem(
                        severity: .error,
                        message: "unknown key \(entry.key) in \(what)"
                            + (GuessedKeys.advice(for: entry.key, in: what).map { "; \($0)" }
                                ?? Self.hint(entry.key, known)),
                        line: entry.line, column: entry.column))
            }
        }
        return fields
    }

    /// Reads a number.
    ///
    /// `wanted` describes the valid numbers in the message, instead of the range.
    package mutating func integer(
        _ node: YAMLNode?, _ what: String, in range: ClosedRange<Int>, wanted: String? = nil
    ) -> Int? {
        guard let node else { return nil }
        guard case .scalar(let text, isPlain: true) = node.content,
            text.utf8.allSatisfy({ (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }),
            let number = Int(text), range.contains(number)
        else {
            let isQuoted =
                if case .scalar(let text, isPlain: false) = node.content { Int(text) != nil } else {
                    false
                }
            let wanted =
                wanted
                ?? (range.count == 1
                    ? "\(range.lowerBound)"
                    : "a number from \(range.lowerBound) to \(range.upperBound)")
            note("\(what) must be \(wanted)\(isQuoted ? ", without quotes" : "")", at: node)
            return nil
        }
        return number
    }

    /// Reads text of one line, because it goes into files with one setting a line.
    package mutating func text(_ node: YAMLNode?, _ what: String) -> String? {
        guard let node else { return nil }
        guard case .scalar(let text, let isPlain) = node.content,
            !(isPlain && ["", "~", "null"].contains(text))
        else {
            note("\(what) must be text", at: node)
            return nil
        }
        guard !text.unicodeScalars.contains("\u{FFFD}") else {
            note("\(what) has a character that is not UTF-8. Save the file as UTF-8", at: node)
            return nil
        }
        guard text.unicodeScalars.allSatisfy({ $0.value >= 0x20 && $0.value != 0x7F }) else {
            note("\(what) must be one line, without control characters", at: node)
            return nil
        }
        return text
    }

    /// Reads a word for the command line of another program; it must not look like an option.
    package mutating func word(_ node: YAMLNode?, _ what: String) -> String? {
        guard let node, let text = token(node, what) else { return nil }
        guard !text.hasPrefix("-") else {
            note("\(what) must not begin with -", at: node)
            return nil
        }
        return text
    }

    /// Reads text that is not empty and has no white space.
    package mutating func token(_ node: YAMLNode?, _ what: String) -> String? {
        guard let node, let text = text(node, what) else { return nil }
        guard !text.isEmpty, !text.contains(where: \.isWhitespace) else {
            note("\(what) must not be empty or contain spaces", at: node)
            return nil
        }
        return text
    }

    /// Reads the address at which a server listens.
    package mutating func listen(_ node: YAMLNode?) -> String? {
        guard let node, let text = text(node, "listen") else { return nil }
        if let address = HostName.listenAddress(text) { return address }
        note(
            "listen must be an address without a port, such as 127.0.0.1 for this machine alone or "
                + "0.0.0.0 for every machine that reaches this one", at: node)
        return nil
    }

    package mutating func word(_ node: YAMLNode?, _ what: String, of words: [String]) -> String? {
        guard let node, let text = text(node, what) else { return nil }
        guard words.contains(text) else {
            note("unknown \(what) \(text)" + Self.hint(text, words), at: node)
            return nil
        }
        return text
    }

    /// Returns the place in a spec for a key of zoo.cfg; nil if the key belongs into `config`.
    ///
    /// Other members and the launcher know such a value only from its place in the spec.
    static func place(of key: String) -> String? {
        switch key {
        case "dataDir", "dataLogDir": key
        case "clientPort": "ports: {client: PORT}"
        case "secureClientPort": "ports: {secureClient: PORT}"
        case "admin.serverPort": "ports: {admin: PORT}"
        case "metricsProvider.httpPort": "ports: {metrics: PORT}"
        case "peerType": "role"
        case "dynamicConfigFile": "id and host"
        default:
            key.hasPrefix("server.")
                ? "id and host"
                : key.hasPrefix("group.") ? "group" : key.hasPrefix("weight.") ? "weight" : nil
        }
    }

    /// Reads keys of zoo.cfg.
    ///
    /// For a single server, `common` are the ensemble's keys.
    package mutating func config(_ node: YAMLNode?, common: [ConfigEntry] = [])
        -> [ConfigEntry]
    {
        guard let node else { return [] }
        guard case .mapping(let entries) = node.content else {
            note("config must have keys with values, as in config: {tickTime: 2000}", at: node)
            return []
        }
        var result: [ConfigEntry] = []
        var places: [YAMLNode] = []
        for entry in entries {
            var complaint: String?
            if let place = SpecReader.place(of: entry.key) {
                complaint =
                    "\(entry.key) follows from the list of servers. Set it there: "
                    + place
            } else if !KnownKeys.isKnown(entry.key) || !SpecReader.isPlainKey(entry.key) {
                complaint = "unknown key \(entry.key) of zoo.cfg"
                if problems.count < SpecProblem.countMax,
                    let nearest = KnownKeys.nearest(to: entry.key)
                {
                    complaint? += "; did you mean \(nearest)?"
                }
            }
            if let complaint {
                problems.append(
                    SpecProblem(
                        severity: .error, message: complaint, line: entry.line,
                        column: entry.column))
            } else if let value = text(entry.value, entry.key) {
                result.append(ConfigEntry(key: entry.key, typed: value))
                places.append(entry.value)
                if let doubt = result.last?.doubt(typed: value) {
                    note(doubt, at: entry.value, severity: .warning)
                }
            }
        }
        checkValues(result, at: places, common: common)
        return result
    }

    /// Whether a line of zoo.cfg can begin with the key, which must not end early there.
    private static func isPlainKey(_ key: String) -> Bool {
        !key.contains { $0.isWhitespace || "=:\\".contains($0) }
    }

    /// Reports values that a server would refuse, at the place where the user wrote them.
    private mutating func checkValues(
        _ entries: [ConfigEntry], at places: [YAMLNode], common: [ConfigEntry]
    ) {
        // A server needs these two keys, which follow from the list of servers.
        let before =
            ["dataDir=/data", "clientPort=2181"].compactMap(ConfigEntry.init(line:)) + common
        let text = (before + entries).propertiesText
        for problem in ServerConfiguration.parse(text, file: "").problems
        where problem.severity == .error {
            guard let line = problem.line, places.indices.contains(line - 1 - before.count) else {
                continue
            }
            note(problem.message, at: places[line - 1 - before.count])
        }
    }
}
