// JSON for `--json`. Fields keep their order, so that the output is stable.

/// A JSON value.
package enum JSONValue: Equatable, Sendable {
    case null
    case bool(Bool)
    case integer(Int)
    /// A number that is printed with two digits after the point.
    case decimal(Double)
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

    /// The value as JSON on one line.
    package var text: String {
        switch self {
        case .null: "null"
        case .bool(let value): value ? "true" : "false"
        case .integer(let value): String(value)
        case .decimal(let value): JSONValue.twoDigits(value)
        case .string(let value): JSONValue.quoted(value)
        case .list(let values): "[" + values.map(\.text).joined(separator: ",") + "]"
        case .object(let fields):
            "{"
                + fields.map { JSONValue.quoted($0.name) + ":" + $0.value.text }
                .joined(separator: ",") + "}"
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

    private static func quoted(_ text: String) -> String {
        var escaped = "\""
        for scalar in text.unicodeScalars {
            switch scalar {
            case "\"", "\\": escaped += "\\" + String(scalar)
            case "\n": escaped += "\\n"
            case "\t": escaped += "\\t"
            case "\u{0}"..<" ":
                let digits = String(scalar.value, radix: 16)
                escaped += "\\u" + String(repeating: "0", count: 4 - digits.count) + digits
            default: escaped.unicodeScalars.append(scalar)
            }
        }
        return escaped + "\""
    }
}
