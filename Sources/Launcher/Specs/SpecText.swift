// Writes a spec as text, which SpecParser can read again.

import Configuration
package import Formats

extension EnsembleSpec {
    /// The spec as YAML.
    package var yaml: String { Self.lines(of: json).joined(separator: "\n") + "\n" }

    /// The spec as JSON, which is also valid YAML.
    package var json: JSONValue { Self.keys.json(of: self) }

    /// Returns a server without the values that it shares with the whole ensemble.
    func json(of server: ServerSpec) -> JSONValue {
        let all = ServerSpec.keys.json(of: server)
        return server.listen == listen ? all.setting("listen", nil) : all
    }

    private static func lines(of map: JSONValue) -> [String] {
        map.fields.flatMap { field -> [String] in
            switch field.name {
            case "role" where field.value == .string("participant"): []
            case "config": ["config:"] + lines(of: field.value).map { "  " + $0 }
            case "servers":
                ["servers:"]
                    + field.value.elements.flatMap {
                        lines(of: $0).enumerated().map { ($0 == 0 ? "  - " : "    ") + $1 }
                    }
            case "ports" where field.value.integer == nil, "docker":
                ["\(field.name): {\(lines(of: field.value).joined(separator: ", "))}"]
            default:
                ["\(scalar(field.name)): \(field.value.string.map(scalar) ?? field.value.text)"]
            }
        }
    }

    /// Returns the text, quoted if the reader of specs would not read the same text back.
    private static func scalar(_ text: String) -> String {
        let safe = text.unicodeScalars.allSatisfy { scalar in
            scalar.isASCII
                && (scalar.properties.isAlphabetic || ("0"..."9").contains(scalar)
                    || ["_", ".", "/", "-"].contains(scalar))
        }
        guard safe, let first = text.utf8.first, first != UInt8(ascii: "-"), text != "null"
        else { return JSONValue.string(text).text }
        return text
    }
}
