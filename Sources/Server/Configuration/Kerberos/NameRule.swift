/// One rule of `security.auth_to_local`: `DEFAULT`, or `RULE:[N:FORMAT](MATCH)s/FROM/TO/g`.
struct NameRule: Sendable {
    /// The number of parts of the principals that it fits; nil for `DEFAULT`.
    private var partCount: Int?
    private var format = ""
    // A compiled expression cannot be shared between threads.
    private var match: String?
    private var substitution: (from: String, to: String, isRepeated: Bool)?

    /// Removes a rule from the beginning of the text; nil if there is no valid one.
    init?(taking rest: inout Substring) {
        if rest.skip("DEFAULT") { return }
        guard rest.skip("RULE:["), let count = rest.take(until: ":").flatMap({ UInt8($0) }),
            let format = rest.take(until: "]"),
            Self.fill(format, Array(repeating: "", count: Int(count) + 1)) != nil
        else { return nil }
        partCount = Int(count)
        self.format = format
        if rest.skip("(") {
            guard let text = rest.take(until: ")"), Self.compile(text) != nil else { return nil }
            match = text
        }
        guard rest.skip("s/") else { return }
        // With an empty alternative the expression fits any text, which tells its groups.
        guard let from = rest.take(until: "/"), let to = rest.take(until: "/"),
            Self.compile(from) != nil,
            let sample = try? Self.compile("|" + from)?.firstMatch(in: ""),
            Self.replacement(to, sample.output) != nil
        else { return nil }
        substitution = (from, to, rest.skip("g"))
    }

    /// Returns the short name; nil if the rule does not fit.
    func apply(to principal: KerberosPrincipal, defaultRealm: String?) -> String? {
        guard let partCount else { return principal.realm == defaultRealm ? principal.name : nil }
        let values = [principal.realm, principal.name, principal.host].compactMap(\.self)
        guard values.count == partCount + 1, let text = Self.fill(format, values) else {
            return nil
        }
        if let match, (try? Self.compile(match)?.wholeMatch(in: text)) == nil { return nil }
        guard let substitution, let from = Self.compile(substitution.from) else { return text }
        var result = ""
        var end = text.startIndex
        for found in text.matches(of: from).prefix(substitution.isRepeated ? .max : 1) {
            result += String(text.unicodeScalars[end..<found.range.lowerBound])
            result += Self.replacement(substitution.to, found.output) ?? ""
            end = found.range.upperBound
        }
        return result + String(text.unicodeScalars[end...])
    }

    /// Compiles an expression with the meaning that it has in Java.
    private static func compile(_ pattern: String) -> Regex<AnyRegexOutput>? {
        // Swift finds a word boundary between a letter and a digit, which would give other ids.
        guard !pattern.lowercased().contains("\\b") else { return nil }
        return try? Regex(escapingHyphens(pattern)).matchingSemantics(.unicodeScalar)
            .asciiOnlyCharacterClasses()
    }

    /// Escapes each hyphen after a class, as in `[\w-.]`: Swift would take it for a range.
    private static func escapingHyphens(_ pattern: String) -> String {
        var rest = pattern[...]
        var result = ""
        var isQuoted = false
        while let plain = rest.take(until: "\\") {
            result += plain + "\\"
            guard !isQuoted || rest.first == "E", let letter = rest.popFirst() else { continue }
            result.append(letter)
            isQuoted = letter == "Q"
            if "pP".contains(letter), let name = rest.take(until: "}") { result += name + "}" }
            if "dDhHpPsSwW".contains(letter), rest.first == "-" { result += "\\" }
        }
        return result + rest
    }

    /// Replaces each `$N` by a value; nil if there is no such value.
    private static func fill(_ format: String, _ values: [String]) -> String? {
        var rest = format[...]
        var result = ""
        while let plain = rest.take(until: "$") {
            let digits = rest.prefix { ("0"..."9").contains($0) }
            guard let number = Int(digits), number < values.count else { return nil }
            result += plain + values[number]
            rest = rest[digits.endIndex...]
        }
        return result + rest
    }

    /// Replaces each `$N` and `${NAME}` by a group; nil if there is no such group.
    private static func replacement(_ template: String, _ groups: AnyRegexOutput) -> String? {
        var rest = template[...]
        var result = ""
        while let letter = rest.popFirst() {
            if letter != "$" {
                guard let plain = letter == "\\" ? rest.popFirst() : letter else { return nil }
                result.append(plain)
            } else if rest.skip("{") {
                guard let name = rest.take(until: "}"), let group = groups[name] else { return nil }
                result += group.substring ?? ""
            } else {
                guard var number = Int(rest.prefix(1)), number < groups.count else { return nil }
                rest.removeFirst()
                // Further digits belong to the number as long as such a group exists.
                while let digit = Int(rest.prefix(1)), number * 10 + digit < groups.count {
                    number = number * 10 + digit
                    rest.removeFirst()
                }
                result += groups[number].substring ?? ""
            }
        }
        return result
    }
}

extension Substring {
    /// Removes a prefix, and returns whether it was there.
    fileprivate mutating func skip(_ prefix: String) -> Bool {
        guard hasPrefix(prefix) else { return false }
        removeFirst(prefix.count)
        return true
    }

    /// Removes everything through `end`, and returns what stood before it; nil if there is no `end`.
    fileprivate mutating func take(until end: Character) -> String? {
        guard let place = firstIndex(of: end) else { return nil }
        defer { self = self[index(after: place)...] }
        return String(self[..<place])
    }
}
