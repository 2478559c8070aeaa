/// Reads the body of a command: a JSON object of numbers and texts, such as `{"percentage": 25}`.
package struct JSONMembers {
    private var rest: Substring.UTF8View

    /// Returns the members by name; nil if the text is anything else.
    ///
    /// Texts may not have escapes, because no parameter of a command needs them.
    package static func read(_ text: String) -> [String: String]? {
        var reader = JSONMembers(rest: Substring(text).utf8)
        return reader.object()
    }

    private mutating func object() -> [String: String]? {
        guard take("{") else { return nil }
        var members: [String: String] = [:]
        if !take("}") {
            repeat {
                guard take("\""), let name = text(), take(":") else { return nil }
                guard let value = take("\"") ? text() : number() else { return nil }
                members[name] = value
            } while take(",")
            guard take("}") else { return nil }
        }
        skipSpace()
        return rest.isEmpty ? members : nil
    }

    private mutating func skipSpace() {
        rest = rest.drop { [0x20, 0x09, 0x0a, 0x0d].contains($0) }
    }

    /// Takes a character and the space before it; returns false if another one is next.
    private mutating func take(_ character: Unicode.Scalar) -> Bool {
        skipSpace()
        guard rest.first == UInt8(ascii: character) else { return false }
        rest = rest.dropFirst()
        return true
    }

    /// Returns the text up to the next quotation mark.
    private mutating func text() -> String? {
        let characters = rest.prefix { $0 != UInt8(ascii: "\"") && $0 != UInt8(ascii: "\\") }
        rest = rest[characters.endIndex...]
        return rest.popFirst() == UInt8(ascii: "\"") ? String(Substring(characters)) : nil
    }

    private mutating func number() -> String? {
        let digits = rest.prefix { $0 == UInt8(ascii: "-") || (0x30...0x39).contains($0) }
        rest = rest[digits.endIndex...]
        return digits.isEmpty ? nil : String(Substring(digits))
    }
}
