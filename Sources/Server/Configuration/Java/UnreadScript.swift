/// What the part of a script that only a shell can evaluate may do to the options of a server.
///
/// A server without its logins or TLS is open to every client, so each branch of a condition counts.
struct UnreadScript {
    /// Parts of the keys for logins and TLS, in lowercase.
    private static let marks = [
        "auth", "certreload", "https", "kerberos", "plainclients", "portunification", "sasl",
        "secur",
        "ssl", "superuser",
    ]
    /// Words that can stand before a command.
    private static let keywords: Set = [
        "!", "{", "builtin", "command", "do", "elif", "else", "if", "then", "until", "while",
    ]

    /// The properties for logins or TLS that the text names.
    private(set) var properties: Set<String> = []
    /// Whether options can also come from another file, or from the output of a command.
    private(set) var hasUnknownOptions = false
    /// The variables that the text may set, except those for options.
    let assigned: Set<String>

    /// The variables with options.
    private let read: [String]
    /// The variables whose values can become options.
    private var sources = ServerEnvironment.optionNames

    /// Examines the text; `values` are the variables before it, besides the `unknown` ones.
    init(_ text: String, values: [String: String], unknown: Set<String>, isDebian: Bool) {
        if isDebian { sources.append("JAVA_OPTS") }
        read = sources
        let statements = UnreadScript.statements(of: text)
        let assignments = statements.joined().compactMap(UnreadScript.assignment)
        assigned = Set(assignments.map(\.name)).subtracting(read)
        var index = 0
        while index < sources.count {
            let name = sources[index]
            index += 1
            if unknown.contains(name), values[name] == nil { hasUnknownOptions = true }
            for assignment in assignments where assignment.name == name {
                follow(assignment.value, values)
            }
        }
        for words in statements {
            let command = words.first { !UnreadScript.keywords.contains($0) && !$0.contains("=") }
            switch command ?? "" {
            case ".", "source", "eval": hasUnknownOptions = true
            case "for", "mapfile", "printf", "read", "readarray":
                if !Set(words).isDisjoint(with: sources) { hasUnknownOptions = true }
            case "export", "declare":
                if words.contains(where: { $0.hasPrefix("$") || $0.hasPrefix("`") }) {
                    hasUnknownOptions = true
                }
            default: break
            }
            for word in words where UnreadScript.assignment(word)?.name != "CLIENT_JVMFLAGS" {
                findProperties(word)
            }
        }
    }

    /// Examines a value that becomes options.
    ///
    /// A command in the value of one option, as in `-Xloggc:gc-$(date +%F).log`, names no other option.
    private mutating func follow(_ value: String, _ values: [String: String]) {
        findProperties(value)
        let used = Set(value.split { !UnreadScript.isOfName($0) }.map(String.init))
        // The options that have been read are in force.
        for name in used.subtracting(read) {
            findProperties(values[name] ?? "")
        }
        for option in value.split(whereSeparator: \.isWhitespace) {
            let name = option.prefix { $0 != "=" }
            if name.hasPrefix("-D") {
                if name.contains("$") || name.contains("`") { hasUnknownOptions = true }
            } else if name.hasPrefix("$") || name.hasPrefix("`") {
                if ["$(", "`", "${!"].contains(where: { option.contains($0) }) {
                    hasUnknownOptions = true
                }
                let names = option.split { !UnreadScript.isOfName($0) }.map(String.init)
                for name in names where !sources.contains(name) { sources.append(name) }
            }
        }
    }

    private mutating func findProperties(_ text: String) {
        for rest in text.split(separator: "-").filter({ $0.first == "D" }) {
            let name = String(rest.dropFirst().prefix { UnreadScript.isOfName($0) || $0 == "." })
            guard let key = JavaOptions.key(ofProperty: name)?.lowercased() else { continue }
            if UnreadScript.marks.contains(where: { key.contains($0) }) { properties.insert(name) }
        }
    }

    private static func isOfName(_ letter: Character) -> Bool {
        letter.isLetter || letter.isNumber || letter == "_"
    }

    /// Reads `NAME=value`, `NAME+=value` or `${NAME:=value}`.
    private static func assignment(_ word: String) -> (name: String, value: String)? {
        let text = word.dropFirst(word.hasPrefix("${") ? 2 : 0)
        let name = text.prefix(while: isOfName)
        let rest = text[name.endIndex...].drop { $0 == "+" || $0 == ":" }
        return name.isEmpty || rest.first != "=" ? nil : (String(name), String(rest.dropFirst()))
    }

    /// Cuts a script into statements and words, without comments and quotes.
    private static func statements(of text: String) -> [[String]] {
        var statements: [[String]] = [], words: [String] = [], word = ""
        // The signs that end the open quotes, commands and arrays.
        var open: [Character] = []
        var rest = text[...]
        while let letter = rest.popFirst() {
            if letter == open.last {
                open.removeLast()
            } else if open.last == "'" {
                word.append(letter)
            } else if letter == "\\" {
                if let other = rest.popFirst(), !other.isNewline { word.append(other) }
            } else if letter == "\"" || letter == "'" && open.last != "\"" {
                open.append(letter)
            } else if letter == "`" || letter == "(" && word.last == "$" {
                open.append(letter == "`" ? letter : ")")
                word.append(letter)
            } else if letter == "(", word.last == "=", open.isEmpty {
                open.append(")")
            } else if letter == "#", word.isEmpty, open.isEmpty {
                rest = rest.drop { !$0.isNewline }
            } else if open.isEmpty, letter.isWhitespace || ";&|()".contains(letter) {
                if !word.isEmpty { words.append(word) }
                word = ""
                guard letter.isNewline || !letter.isWhitespace else { continue }
                statements.append(words)
                words = []
            } else {
                word.append(letter)
            }
        }
        return statements + [words + [word]]
    }
}
