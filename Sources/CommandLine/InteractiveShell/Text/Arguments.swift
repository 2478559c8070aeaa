/// An option of a command: a letter or a word, with or without a value.
struct OptionRule: Sendable {
    var name: String
    var takesValue: Bool
    var help: String
    /// The values for completion; empty if every text is one.
    var choices: [String] = []

    static func flag(_ name: String, _ help: String = "") -> OptionRule {
        OptionRule(name: name, takesValue: false, help: help)
    }

    static func value(
        _ name: String, _ help: String = "", choices: [String] = []
    ) -> OptionRule {
        OptionRule(name: name, takesValue: true, help: help, choices: choices)
    }
}

/// The options and words after the name of a command, in any order.
struct Arguments: Equatable {
    /// The arguments that are not options.
    private(set) var words: [String] = []
    /// The names of the options, in the order of the line.
    private(set) var given: [String] = []
    private var flags: Set<String> = []
    private var values: [String: String] = [:]

    /// Separates options from words by the rules of a command.
    ///
    /// Letters may be combined (`-sw`), a value may follow its letter directly (`-v3`, `-v=3`), and
    /// `--` ends the options. A number such as `-1` is a word, unless the command has an option that
    /// begins with this digit.
    init(_ input: some Sequence<String>, rules: [OptionRule]) throws(CommandFailure) {
        var rest = Array(input)[...]
        while let word = rest.popFirst() {
            if word == "--" {
                words += rest
                return
            }
            guard word.hasPrefix("-"), word.count > 1 else {
                words.append(word)
                continue
            }
            let letters = word.dropFirst()
            if Int64(word) != nil, !rules.contains(where: { $0.name == letters.prefix(1) }) {
                words.append(word)
                continue
            }
            try take(letters, of: word, rules: rules, rest: &rest)
        }
    }

    private mutating func take(
        _ letters: Substring, of word: String, rules: [OptionRule], rest: inout ArraySlice<String>
    ) throws(CommandFailure) {
        var letters = letters
        while let letter = letters.first {
            // A rule can name a whole word; other options are single letters, which may be
            // combined.
            let whole = letters.prefix { $0 != "=" }
            let name = rules.contains { $0.name == whole } ? whole : letters.prefix(1)
            guard let rule = rules.first(where: { $0.name == name }) else {
                throw CommandFailure("Unrecognized option: \(word)")
            }
            letters = letters.dropFirst(name.count)
            given.append(rule.name)
            guard rule.takesValue else {
                flags.insert(rule.name)
                continue
            }
            if letters.first == "=" { letters = letters.dropFirst() }
            guard let value = letters.isEmpty ? rest.popFirst() : String(letters) else {
                throw CommandFailure("Missing argument for option: \(letter)")
            }
            values[rule.name] = value
            return
        }
    }

    /// Returns whether the user gave a flag.
    func has(_ option: String) -> Bool { flags.contains(option) }

    /// Returns the value of an option, or nil if the user did not give it.
    func value(_ option: String) -> String? { values[option] }

    /// Returns the version from `-v`, or -1 for any version if the user did not give it.
    ///
    /// `place`: where the commands of ZooKeeper 3.4 have the version, without an option. Other
    /// words there are no versions.
    func version(formerlyAt place: Int? = nil) throws(CommandFailure) -> Int32 {
        guard let text = values["v"] else {
            let former = place.flatMap { words.indices.contains($0) ? Int32(words[$0]) : nil }
            return former ?? -1
        }
        guard let version = Int32(text) else {
            throw CommandFailure("-v takes a version number, not \(text)")
        }
        return version
    }
}
