// The JSON of the AdminServer, formatted as in Apache ZooKeeper: fields in a fixed order, two
// spaces of indentation, `"key" : value`, and arrays on one line.

/// A JSON value.
package enum AdminValue: Equatable, Sendable {
    case null
    case bool(Bool)
    case integer(Int64)
    /// A number with a decimal point, already formatted.
    case decimal(String)
    case text(String)
    case list([AdminValue])
    case object([Field])

    /// A field of an object.
    package struct Field: Equatable, Sendable {
        package var name: String
        package var value: AdminValue
        package init(_ name: String, _ value: AdminValue) {
            self.name = name
            self.value = value
        }
    }

    /// Creates a text, or null.
    init(_ text: String?) { self = text.map(AdminValue.text) ?? .null }

    /// Creates a whole number from any integer type.
    static func number(_ value: some BinaryInteger) -> AdminValue {
        .integer(Int64(truncatingIfNeeded: value))
    }

    /// The value without quotes, as `mntr` prints it.
    var plainText: String {
        switch self {
        case .text(let text): text
        case .integer(let number): String(number)
        case .decimal(let text): text
        case .bool(let flag): flag ? "true" : "false"
        case .null: "null"
        case .list, .object: json
        }
    }

    /// The value as JSON, on several lines.
    package var json: String {
        var text = ""
        write(to: &text, indent: "")
        return text
    }

    private func write(to text: inout String, indent: String) {
        switch self {
        case .null, .bool, .integer, .decimal: text += plainText
        case .text(let value): AdminValue.write(quoted: value, to: &text)
        case .list(let values):
            text += "[ "
            for (place, value) in values.enumerated() {
                if place > 0 { text += ", " }
                value.write(to: &text, indent: indent)
            }
            text += values.isEmpty ? "]" : " ]"
        case .object(let fields):
            guard !fields.isEmpty else { return text += "{ }" }
            let inner = indent + "  "
            for (place, field) in fields.enumerated() {
                text += (place == 0 ? "{\n" : ",\n") + inner
                AdminValue.write(quoted: field.name, to: &text)
                text += " : "
                field.value.write(to: &text, indent: inner)
            }
            text += "\n\(indent)}"
        }
    }

    private static func write(quoted value: String, to text: inout String) {
        text += "\""
        for scalar in value.unicodeScalars {
            switch scalar {
            case "\"", "\\": text += "\\" + String(scalar)
            case "\n": text += "\\n"
            case "\r": text += "\\r"
            case "\t": text += "\\t"
            case "\u{0}"..<" ":
                let digits = String(scalar.value, radix: 16, uppercase: true)
                text += "\\u" + String(repeating: "0", count: 4 - digits.count) + digits
            default: text.unicodeScalars.append(scalar)
            }
        }
        text += "\""
    }
}
