import Formats

/// What a key of the spec accepts and means, as a part of a JSON schema.
struct SpecForm: Sendable {
    var json: JSONValue

    static let text = of("string")
    static let flag = of("boolean")
    static let port = number(1...65535)

    static func of(_ types: String...) -> Self {
        let type = types.count == 1 ? .string(types[0]) : JSONValue.list(types.map { .string($0) })
        return Self(json: .fields(["type": type]))
    }

    static func number(_ range: ClosedRange<Int>) -> Self {
        of("integer").with("minimum", .integer(range.lowerBound))
            .with("maximum", range.upperBound == .max ? nil : .integer(range.upperBound))
    }

    static func choice(_ words: [String]) -> Self {
        Self(json: .fields(["enum": .list(words.map { .string($0) })]))
    }

    static func either(_ forms: Self...) -> Self {
        Self(json: .fields(["oneOf": .list(forms.map(\.json))]))
    }

    static func list(of item: Self) -> Self { of("array").with("items", item.json) }

    static func map(required: String? = nil, _ keys: [(String, Self)]) -> Self {
        of("object").with("additionalProperties", .bool(false))
            .with("required", required.map { .list([.string($0)]) })
            .with("properties", .object(keys.map { .init($0, $1.json) }))
    }

    func with(_ name: String, _ value: JSONValue?) -> Self { Self(json: json.setting(name, value)) }

    func means(_ meaning: String, default standard: String? = nil) -> Self {
        with("default", standard.map { Int($0).map(JSONValue.integer) ?? .string($0) })
            .with("description", .string(meaning))
    }

    /// The keys of a map.
    var names: [String] { json["properties"]?.fields.map(\.name) ?? [] }
}

/// The format of a spec for editors; `make manual` copies it to conf/ensemble.schema.json.
package enum EnsembleSchema {
    package static var json: String {
        JSONValue.fields([
            "$schema": .string("https://json-schema.org/draft/2020-12/schema"),
            "title": .string("Aviary ensemble"),
        ]).adding(SpecForm.map(required: "servers", EnsembleSpec.keys.forms).json.fields)
            .setting(
                "$defs",
                .fields(["server": SpecForm.map(required: "id", ServerSpec.keys.forms).json])
            )
            .text(.apache) + "\n"
    }
}
