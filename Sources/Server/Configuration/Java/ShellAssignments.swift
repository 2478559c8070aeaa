/// The simple assignments in a shell file, such as `java.env` next to zoo.cfg.
///
/// `NAME="text $OTHER"` is understood, with or without `export`. No command runs: the parser stops
/// at the first line that is not an assignment, because later lines may depend on it.
struct ShellAssignments {
    /// The variables, including those that existed before.
    private(set) var values: [String: String]
    /// The line of the first text that is not a simple assignment, counted from 1; nil if
    /// everything was read.
    private(set) var unreadLine: Int?

    private let text: [Unicode.Scalar]
    private var index = 0

    /// Parses `text`.
    ///
    /// `values` are the variables that it may use.
    init(_ text: String, values: [String: String]) {
        self.text = Array(text.unicodeScalars)
        self.values = values
        while skipBlanks() {
            let start = index
            guard readAssignment() else {
                unreadLine = 1 + self.text[..<start].count { $0 == "\n" }
                return
            }
        }
    }

    private var next: Unicode.Scalar? { index < text.count ? text[index] : nil }

    /// Moves to the next word.
    ///
    /// Returns false at the end.
    private mutating func skipBlanks() -> Bool {
        while let scalar = next {
            if scalar == "#" {
                while let other = next, other != "\n" { _ = other; index += 1 }
            } else if Blank.contains(scalar) || scalar == ";" {
                index += 1
            } else if scalar == "\\", index + 1 < text.count, text[index + 1] == "\n" {
                index += 2
            } else {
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

    private mutating func readAssignment() -> Bool {
        guard let name = name() else { return false }
        guard next == "=" else {
            // `export NAME` changes no value.
            let isBeforeNames = name == "export" && (next == " " || next == "\t")
            return isBeforeNames || values[name] != nil && (next.map(Blank.contains) ?? true)
        }
        index += 1
        guard let value = word() else { return false }
        values[name] = value
        return true
    }

    /// Returns the assigned word without its quotes; nil if only a shell could evaluate it.
    private mutating func word() -> String? {
        var word = String.UnicodeScalarView()
        var isQuoted = false
        while let scalar = next {
            index += 1
            switch scalar {
            case "\"": isQuoted.toggle()
            case "'" where !isQuoted:
                while let other = next, other != "'" {
                    word.append(other)
                    index += 1
                }
                guard next != nil else { return nil }
                index += 1
            case "\\":
                guard let other = next else { return nil }
                index += 1
                if other == "\n" { continue }
                if isQuoted, !["\"", "\\", "$", "`"].contains(other) { word.append(scalar) }
                word.append(other)
            case "$":
                guard let value = variable() else { return nil }
                word.append(contentsOf: value.unicodeScalars)
            case "`": return nil
            case "&", "|", "<", ">", "(", ")":
                guard isQuoted else { return nil }
                word.append(scalar)
            default:
                if !isQuoted, Blank.contains(scalar) || scalar == ";" { return String(word) }
                word.append(scalar)
            }
        }
        return isQuoted ? nil : String(word)
    }

    /// Returns the value of the variable after a `$`, whose name can be in braces.
    private mutating func variable() -> String? {
        guard next == "{" else { return name().flatMap { values[$0] } }
        index += 1
        guard let name = name() else { return nil }
        let start = index
        while let scalar = next, scalar != "}" { _ = scalar; index += 1 }
        guard next == "}" else { return nil }
        let rest = String(String.UnicodeScalarView(text[start..<index]))
        index += 1
        if rest.isEmpty { return values[name] }
        // `${NAME:-text}` is the text if the variable is empty.
        guard rest.hasPrefix(":-"), !rest.contains("$"), !rest.contains("`") else { return nil }
        return values[name].flatMap { $0.isEmpty ? nil : $0 } ?? String(rest.dropFirst(2))
    }
}
