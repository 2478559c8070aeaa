/// The simple assignments in a shell file, such as `java.env` next to zoo.cfg.
///
/// `NAME="text $OTHER"` is understood, with or without `export`, and expanded as in Bash. No command
/// runs: the parser stops at the first statement that is not an assignment, because later lines may
/// depend on it.
struct ShellAssignments {
    /// Variables that Bash or Apache's scripts set themselves: a missing one is unknown, and not empty.
    private static let namesOfShell: Set = [
        "BASHPID", "BASH_SOURCE", "EUID", "HOSTNAME", "PPID", "PWD", "RANDOM", "UID", "ZOOBIN",
        "ZOOBINDIR", "ZOOKEEPER_PREFIX",
    ]
    /// The most expansions inside each other.
    private static let depthMax = 16

    /// The variables, including those that existed before.
    private(set) var values: [String: String]
    /// The text from the first statement that is not a simple assignment, and its line, counted from 1;
    /// nil if everything was read.
    private(set) var unread: (line: Int, text: String)?

    private let text: [Unicode.Scalar]
    private let unknown: Set<String>
    private var index = 0
    /// The number of open braces.
    private var depth = 0

    /// Parses `text`.
    ///
    /// `values` are the variables that it may use. `unknown` are those that an unread script may have set.
    init(_ text: String, values: [String: String], unknown: Set<String>) {
        self.unknown = unknown.union(ShellAssignments.namesOfShell)
        self.text = Array(text.unicodeScalars)
        self.values = values
        while next != nil {
            let start = index, before = self.values
            guard readStatement() else {
                self.values = before
                unread = (
                    1 + self.text[..<start].count { $0 == "\n" },
                    String(String.UnicodeScalarView(self.text[start...]))
                )
                return
            }
        }
    }

    private var next: Unicode.Scalar? { index < text.count ? text[index] : nil }

    private func isAt(_ sign: String) -> Bool { text[index...].starts(with: sign.unicodeScalars) }

    /// Moves past the first of these signs that comes next, and returns it.
    private mutating func take(_ signs: String...) -> String? {
        guard let sign = signs.first(where: isAt) else { return nil }
        index += sign.unicodeScalars.count
        return sign
    }

    /// Moves to the next word.
    ///
    /// Returns false after the end of the statement.
    private mutating func skipBlanks() -> Bool {
        while let scalar = next, take("\n", ";") == nil {
            if scalar == "#" {
                while next != nil, next != "\n" { index += 1 }
            } else if Blank.contains(scalar) {
                index += 1
            } else if take("\\\n") == nil {
                return true
            }
        }
        return false
    }

    private mutating func name() -> String? {
        let start = index
        while let scalar = next,
            scalar == "_" || scalar.properties.isAlphabetic && scalar.isASCII
                || index > start && ("0"..."9").contains(scalar)
        { index += 1 }
        return index > start ? String(String.UnicodeScalarView(text[start..<index])) : nil
    }

    private mutating func readStatement() -> Bool {
        guard skipBlanks() else { return true }
        let command = take("export ", "export\t", "declare -x ", "readonly ", "unset ")
        // A shell expands all arguments of a command before it assigns the first.
        var arguments: [String: String] = [:]
        while skipBlanks() {
            guard let name = name() else { return false }
            if let sign = take("=", "+=") {
                guard let word = word() else { return false }
                let value = (sign == "+=" ? values[name] ?? "" : "") + word
                if command == nil { values[name] = value } else { arguments[name] = value }
            } else if command == nil {
                return false
            } else if command == "unset " {
                values[name] = nil
            }
            if take(" &&") != nil || isAt(" ||") { break }
        }
        values.merge(arguments) { $1 }
        return true
    }

    /// Returns a word without its quotes; nil if only a shell could evaluate it.
    ///
    /// Between braces, the word goes up to one of `ends`. `isInQuotes`: whether the braces are quoted.
    private mutating func word(upTo ends: [Unicode.Scalar] = [], isInQuotes: Bool = false)
        -> String?
    {
        var word = String.UnicodeScalarView()
        var isQuoted = false
        let start = index
        while let scalar = next {
            let isEnd =
                ends.isEmpty ? Blank.contains(scalar) || scalar == ";" : ends.contains(scalar)
            if isEnd, !isQuoted { return String(word) }
            let isBare = !isQuoted && !isInQuotes
            index += 1
            switch scalar {
            case "\"": isQuoted.toggle()
            case "'" where isBare:
                guard let end = text[index...].firstIndex(of: "'") else { return nil }
                word.append(contentsOf: text[index..<end])
                index = end + 1
            case "\\":
                guard let other = next else { return nil }
                index += 1
                if other == "\n" { continue }
                if !isBare, !"\"\\$`".unicodeScalars.contains(other), !ends.contains(other) {
                    word.append(scalar)
                }
                word.append(other)
            case "$":
                guard let value = variable(isInQuotes: !isBare) else { return nil }
                word.append(contentsOf: value.unicodeScalars)
            case "~" where isBare && index == start + 1:
                guard next?.properties.isAlphabetic != true, let home = values["HOME"] else {
                    return nil
                }
                word.append(contentsOf: home.unicodeScalars)
            case "`": return nil
            case "&", "|", "<", ">", "(", ")":
                guard isQuoted || !ends.isEmpty else { return nil }
                word.append(scalar)
            default: word.append(scalar)
            }
        }
        return isQuoted ? nil : String(word)
    }

    /// Returns the value of a variable, which is empty if it is not set; nil if it is unknown.
    private func value(of name: String) -> String? {
        values[name] ?? (unknown.contains(name) ? nil : "")
    }

    /// Returns what a `$` and the text after it stand for.
    private mutating func variable(isInQuotes: Bool) -> String? {
        if let name = name() { return value(of: name) }
        guard take("{") != nil else {
            // Commands, arithmetic, the arguments of the script, and Bash's own kinds of quotes.
            let ofShell = "([0123456789@*#?-$!" + (isInQuotes ? "" : "'\"")
            return ofShell.unicodeScalars.contains { $0 == next } ? nil : "$"
        }
        depth += 1
        defer { depth -= 1 }
        let isLength = take("#") != nil
        guard depth <= ShellAssignments.depthMax, let name = name(), let value = value(of: name)
        else { return nil }
        let result: String?
        if isLength {
            result = String(value.count)
        } else if let sign = take(":-", ":=", ":+", ":?", "-", "=", "+", "?") {
            result = choice(sign, name, isInQuotes: isInQuotes)
        } else {
            result = edited(value)
        }
        return take("}") == nil ? nil : result
    }

    /// Evaluates the forms that ask whether a variable is set, such as `${NAME:-text}`.
    private mutating func choice(_ sign: String, _ name: String, isInQuotes: Bool) -> String? {
        let before = values
        let present = before[name].flatMap { $0.isEmpty && sign.first == ":" ? nil : $0 }
        guard let other = word(upTo: ["}"], isInQuotes: isInQuotes) else { return nil }
        guard (present != nil) == (sign.last == "+") else {
            // A shell does not evaluate the text that it does not need.
            values = before
            return present ?? ""
        }
        if sign.last == "=" { values[name] = other }
        return sign.last == "?" ? nil : other
    }

    /// Evaluates the forms that change a value, such as `${NAME%suffix}`.
    private mutating func edited(_ value: String) -> String? {
        guard !isAt("/#"), !isAt("/%") else { return nil }
        guard let sign = take("##", "#", "%%", "%", "//", "/", "^^", ",,", ":") else {
            return value
        }
        switch sign {
        case "^^": return value.uppercased()
        case ",,": return value.lowercased()
        case ":":
            guard let start = number(), let count = take(":") == nil ? value.count : number() else {
                return nil
            }
            return String(value.dropFirst(start).prefix(count))
        case "/", "//":
            // The versions of Bash differ in what `&` means here.
            guard let pattern = pattern(upTo: ["/", "}"]),
                let new = take("/") == nil ? "" : word(upTo: ["}"]), !new.contains("&")
            else { return nil }
            return pattern.replacing(in: value, by: new, isEverywhere: sign == "//")
        default:
            return pattern(upTo: ["}"])?
                .removing(from: value, isAtEnd: sign.first == "%", isLongest: sign.count == 2)
        }
    }

    private mutating func number() -> Int? {
        word(upTo: [":", "}"]).flatMap { UInt16($0) }.map { Int($0) }
    }

    private mutating func pattern(upTo ends: [Unicode.Scalar]) -> ShellPattern? {
        let start = index
        guard let word = word(upTo: ends), !word.contains("["), !word.contains("\\") else {
            return nil
        }
        // The word no longer shows which wildcards were quoted.
        let hasQuotes = text[start..<index].contains { "\"'\\".unicodeScalars.contains($0) }
        return hasQuotes && word.contains { "*?".contains($0) } ? nil : ShellPattern(word)
    }
}
