// JSON for `--json`, the log, the admin port and the console. Fields keep their order, so that the output is stable.

/// A JSON value.
package enum JSONValue: Equatable, Sendable {
    case null
    case bool(Bool)
    case integer(Int)
    /// A number that is printed with two digits after the point.
    case decimal(Double)
    /// A number that is already formatted.
    case formatted(String)
    case string(String)
    case list([JSONValue])
    case object([Field])

    /// A field of an object.
    package struct Field: Equatable, Sendable {
        package var name: String
        package var value: JSONValue
        package init(_ name: String, _ value: JSONValue) {
            self.name = name
            self.value = value
        }
    }

    /// Creates a string, or null for nil.
    package init(_ text: String?) { self = text.map(JSONValue.string) ?? .null }

    /// Creates a whole number, or null for nil.
    package init(_ number: Int?) { self = number.map(JSONValue.integer) ?? .null }

    /// Creates a number, or null for nil.
    package init(_ number: Double?) { self = number.map(JSONValue.decimal) ?? .null }

    /// Creates an object with these fields, in their order.
    package static func fields(_ pairs: KeyValuePairs<String, JSONValue>) -> JSONValue {
        .object(pairs.map { Field($0.key, $0.value) })
    }

    /// Creates a whole number from any integer type.
    package static func number(_ value: some BinaryInteger) -> JSONValue {
        .integer(Int(truncatingIfNeeded: value))
    }

    /// A way to write JSON.
    package enum Style: Sendable {
        /// On one line, without spaces.
        case compact
        /// Like `compact`, and all control characters but the newline are written as numbers.
        case log
        /// As Apache ZooKeeper's AdminServer: `"key" : value` on indented lines, and lists on one.
        case apache
    }

    /// The value as JSON on one line.
    package var text: String { text(.compact) }

    package func text(_ style: Style) -> String {
        var text = ""
        write(to: &text, style, indent: "")
        return text
    }

    /// The value without quotes, as `mntr` prints it.
    package var plainText: String {
        switch self {
        case .string(let text): text
        case .decimal(let number): "\(number)"
        default: text(.apache)
        }
    }

    /// Returns the object with more fields at its end; any other value stays as it is.
    package func adding(_ more: [Field]) -> JSONValue {
        guard case .object(let fields) = self else { return self }
        return .object(fields + more)
    }

    private static func twoDigits(_ value: Double) -> String {
        guard value.isFinite, value.magnitude < 1e15 else { return "null" }
        let hundredths = Int((value * 100).rounded())
        let fraction = String(hundredths.magnitude % 100)
        return (hundredths < 0 ? "-" : "") + String(hundredths.magnitude / 100) + "."
            + (fraction.count < 2 ? "0" : "") + fraction
    }

    private func write(to text: inout String, _ style: Style, indent: String) {
        let isWide = style == .apache
        switch self {
        case .null: text += "null"
        case .bool(let value): text += value ? "true" : "false"
        case .integer(let value): text += String(value)
        case .decimal(let value): text += JSONValue.twoDigits(value)
        case .formatted(let number): text += number
        case .string(let value): JSONValue.write(quoted: value, to: &text, style)
        case .list(let values):
            text += "["
            for (index, value) in values.enumerated() {
                if index > 0 { text += "," }
                if isWide { text += " " }
                value.write(to: &text, style, indent: indent)
            }
            text += isWide ? " ]" : "]"
        case .object(let fields):
            let inner = isWide ? indent + "  " : ""
            text += "{"
            for (index, field) in fields.enumerated() {
                if index > 0 { text += "," }
                if isWide { text += "\n" + inner }
                JSONValue.write(quoted: field.name, to: &text, style)
                text += isWide ? " : " : ":"
                field.value.write(to: &text, style, indent: inner)
            }
            if isWide { text += fields.isEmpty ? " " : "\n" + indent }
            text += "}"
        }
    }

    private static func write(quoted value: String, to text: inout String, _ style: Style) {
        text += "\""
        for scalar in value.unicodeScalars {
            switch scalar {
            case "\"", "\\": text += "\\" + String(scalar)
            case "\n": text += "\\n"
            case "\t" where style != .log: text += "\\t"
            case "\r" where style == .apache: text += "\\r"
            // YAML reads JSON too, but refuses the last three.
            case _ where scalar < " " || scalar.isControl && style != .apache, "\u{feff}",
                "\u{fffe}", "\u{ffff}":
                let digits = String(scalar.value, radix: 16, uppercase: style == .apache)
                text += "\\u" + String(repeating: "0", count: 4 - digits.count) + digits
            default: text.unicodeScalars.append(scalar)
            }
        }
        text += "\""
    }
}
