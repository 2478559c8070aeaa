// Reads JSON that other programs write, such as a container engine.

extension JSONValue {
    /// The deepest nesting that is read.
    private static let depthMax = 100

    /// Reads a value; nil if the text is not one JSON value.
    ///
    /// Numbers with a fraction keep two digits.
    package init?(parsing text: String) {
        var parser = Parser(rest: Substring(text).unicodeScalars)
        guard let value = parser.value(depth: 0) else { return nil }
        parser.skipSpace()
        guard parser.rest.isEmpty else { return nil }
        self = value
    }

    /// The value of a field; nil if there is none, or for null.
    package subscript(_ name: String) -> JSONValue? {
        guard case .object(let fields) = self else { return nil }
        let value = fields.last { $0.name == name }?.value
        return value == .null ? nil : value
    }

    /// The text of a string.
    package var string: String? {
        if case .string(let text) = self { text } else { nil }
    }

    /// The value of a whole number.
    package var integer: Int? {
        if case .integer(let number) = self { number } else { nil }
    }

    /// The elements of a list; none for other values.
    package var elements: [JSONValue] {
        if case .list(let values) = self { values } else { [] }
    }

    /// The fields of an object; none for other values.
    package var fields: [Field] {
        if case .object(let fields) = self { fields } else { [] }
    }

    /// Returns the object with another value in a field; without the field for nil.
    package func setting(_ name: String, _ value: JSONValue?) -> JSONValue {
        var all = fields
        let place = all.firstIndex { $0.name == name }
        if let place { all.remove(at: place) }
        if let value { all.insert(Field(name, value), at: place ?? all.count) }
        return .object(all)
    }

    private struct Parser {
        var rest: Substring.UnicodeScalarView

        mutating func skipSpace() {
            while let next = rest.first, " \t\r\n".unicodeScalars.contains(next) {
                rest.removeFirst()
            }
        }

        /// Removes a character if it comes next.
        private mutating func take(_ wanted: Unicode.Scalar) -> Bool {
            skipSpace()
            guard rest.first == wanted else { return false }
            rest.removeFirst()
            return true
        }

        mutating func value(depth: Int) -> JSONValue? {
            skipSpace()
            guard depth < JSONValue.depthMax, let next = rest.first else { return nil }
            switch next {
            case "\"": return string().map(JSONValue.string)
            case "{": return object(depth)
            case "[": return list(depth)
            default: return word()
            }
        }

        private mutating func object(_ depth: Int) -> JSONValue? {
            rest.removeFirst()
            var fields: [Field] = []
            if take("}") { return .object(fields) }
            repeat {
                skipSpace()
                guard rest.first == "\"", let name = string(), take(":"),
                    let value = value(depth: depth + 1)
                else { return nil }
                fields.append(Field(name, value))
            } while take(",")
            return take("}") ? .object(fields) : nil
        }

        private mutating func list(_ depth: Int) -> JSONValue? {
            rest.removeFirst()
            var values: [JSONValue] = []
            if take("]") { return .list(values) }
            repeat {
                guard let value = value(depth: depth + 1) else { return nil }
                values.append(value)
            } while take(",")
            return take("]") ? .list(values) : nil
        }

        private mutating func word() -> JSONValue? {
            let word = String(rest.prefix { !",]} \t\r\n".unicodeScalars.contains($0) })
            rest.removeFirst(word.unicodeScalars.count)
            switch word {
            case "null": return .null
            case "true": return .bool(true)
            case "false": return .bool(false)
            default: return Int(word).map(JSONValue.integer) ?? Double(word).map(JSONValue.decimal)
            }
        }

        private mutating func string() -> String? {
            rest.removeFirst()
            var text = String.UnicodeScalarView()
            while let next = rest.popFirst() {
                switch next {
                case "\"": return String(text)
                case "\\":
                    guard let scalar = escaped() else { return nil }
                    text.append(scalar)
                default: text.append(next)
                }
            }
            return nil
        }

        private mutating func escaped() -> Unicode.Scalar? {
            guard let next = rest.popFirst() else { return nil }
            switch next {
            case "n": return "\n"
            case "t": return "\t"
            case "r": return "\r"
            case "b": return "\u{8}"
            case "f": return "\u{c}"
            case "u":
                guard let high = unit() else { return nil }
                guard UTF16.isLeadSurrogate(high) else { return Unicode.Scalar(high) }
                guard rest.popFirst() == "\\", rest.popFirst() == "u", let low = unit(),
                    UTF16.isTrailSurrogate(low)
                else { return nil }
                let upper = (UInt32(high) - 0xd800) << 10
                return Unicode.Scalar(0x10000 + upper + UInt32(low) - 0xdc00)
            default: return next
            }
        }

        private mutating func unit() -> UInt16? {
            let digits = String(rest.prefix(4))
            guard digits.unicodeScalars.count == 4, let unit = UInt16(digits, radix: 16) else {
                return nil
            }
            rest.removeFirst(4)
            return unit
        }
    }
}
