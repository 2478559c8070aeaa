import Ensembles
import Synchronization

/// Adds the ensemble's name to the commands in messages.
///
/// Messages are written for the current ensemble. If a verb is about another one, each command must
/// name it.
enum CommandHints {
    /// The ensemble that this run is about; nil if it is the current one.
    private static let subject = Mutex<String?>(nil)

    /// Verbs that take the name of an ensemble.
    private static let verbs: Set<String> = [
        "add", "apply", "cli", "console",
        "doctor", "down", "kill", "leader", "logs", "pause", "plan",
        "recover", "remove",
        "replace", "restart", "resume", "roll", "scale", "spec", "start", "status", "stop", "top",
        "up",
        "wait",
    ]

    /// Records that this run is about the ensemble `name` in `home`.
    static func concern(_ name: String, in home: EnsembleHome) {
        let isCurrent = (try? home.find(nil).name) == name
        subject.withLock { $0 = isCurrent ? nil : name }
    }

    /// Returns the message with the ensemble's name in its commands, unless it is the current one.
    static func named(_ text: String) -> String {
        guard let name = subject.withLock({ $0 }) else { return text }
        return named(text, name)
    }

    static func named(_ text: String, _ name: String) -> String {
        var parts = text.split(separator: "aviary ", omittingEmptySubsequences: false).map(
            String.init)
        for place in parts.indices.dropFirst() {
            // Skip a path that ends in "aviary": it is not a command.
            if let last = parts[place - 1].last, !" '`(\n".contains(last) { continue }
            let command = parts[place].prefix { !"'`\n;,".contains($0) }
            var words = command.split(separator: " ", omittingEmptySubsequences: false)
            guard let verb = words.first, verbs.contains(trimmed(verb)) else { continue }
            let isNamed = words.contains { ["-e", "--ensemble"].contains($0) }
            // A spec names its ensemble.
            let hasSpec = words.dropFirst().first.map { $0.contains("/") || $0.hasPrefix("SPEC") }
            if isNamed || hasSpec == true { continue }
            let isTwoWords = verb == "leader" && words.count > 1 && words[1] == "move"
            let end = isTwoWords ? 1 : 0
            let stop = words[end].hasSuffix(".") ? "." : ""
            words[end] = "\(trimmed(words[end])) -e \(name)\(stop)"[...]
            parts[place] = words.joined(separator: " ") + parts[place].dropFirst(command.count)
        }
        return parts.joined(separator: "aviary ")
    }

    private static func trimmed(_ word: Substring) -> String {
        String(word.hasSuffix(".") ? word.dropLast() : word)
    }
}
