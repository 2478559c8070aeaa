// Which files of an ensemble's folder are its record, and how two versions of them become one.

import Specs

/// The texts of the record's files, by their paths in the folder.
typealias RecordFiles = [String: String]

extension RecordFiles {
    /// The files with a fixed name; `launcher` is written last, because it makes a folder an ensemble.
    static let names = [
        "identity", "identity.former", "identity.next", "begun", "operator", "tls/ca.json",
        "tls/issued.json", "repairs.json", "former", "removed", "leftovers", "successors",
        "restoring", "copies", "wanted", "launcher",
    ]
    /// The files with a spec; each machine keeps its own login in them.
    static let specs = ["launcher", "wanted"]

    static func isHold(_ name: String) -> Bool {
        name.hasPrefix("held-") && Int(name.dropFirst(5)) != nil
    }

    /// Files that change together have one group.
    private static func group(of name: String) -> String {
        isHold(name) || name.hasSuffix(".json") || name == "begun" ? name : "launcher"
    }

    /// Returns these files with all that another machine has changed since `base`.
    ///
    /// Where both have changed a group, the other machine wins: the hosts have its version already.
    func updated(from base: RecordFiles?, to newer: RecordFiles) -> RecordFiles {
        guard let base else { return newer }
        let names = Set(keys).union(base.keys).union(newer.keys)
        let changed = Set(names.filter { base[$0] != newer[$0] }.map(Self.group))
        var result = self
        for name in names where changed.contains(Self.group(of: name)) {
            result[name] = newer[name]
        }
        // No command deletes these.
        for name in ["identity", "tls/ca.json"] where result[name] == nil {
            result[name] = newer[name]
        }
        return result
    }

    /// The files that need no seal; a spec can have passwords, and commands that a launcher runs.
    var withoutSecrets: RecordFiles {
        filter { ["identity", "identity.former", "former", "removed"].contains($0.key) }
    }
}

extension EnsembleRecord {
    private static func isLogin(_ line: Substring) -> Bool {
        line.hasPrefix("ssh ") && !line.hasPrefix("ssh directory=")
    }

    /// Returns the lines of a spec that say how one machine logs in to the hosts.
    package static func login(in text: String) -> [String] {
        text.split(separator: "\n").filter(isLogin).map(String.init)
    }

    /// Returns the lines of a spec with another login.
    package static func text(_ text: String, login: [String]) -> String {
        var lines = text.split(separator: "\n").filter { !isLogin($0) }.map(String.init)
        if lines.first == "runtime ssh", !lines.contains(where: { $0.hasPrefix("ssh ") }) {
            lines.insert("ssh directory=\(SSHSettings().directory)", at: 1)
        }
        if let place = lines.firstIndex(where: { $0.hasPrefix("ssh ") }) {
            lines.insert(contentsOf: login, at: place + 1)
        }
        return lines.map { $0 + "\n" }.joined()
    }
}
