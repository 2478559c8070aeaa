import EnsemblePlan
import Formats
import YAML

/// A key of the spec, of a server, or of `ssh`.
///
/// This is the only place where a key is declared. The parser, `aviary spec`, the launcher's record, the
/// differences, the schema and the manual all follow these rows.
struct SpecKey<Owner: Sendable>: Sendable {
    let name: String
    /// Nil if only the launcher sets the value.
    var form: SpecForm?
    /// The first word of its lines in the record.
    var word: String
    /// What a new value needs; nil if other code compares it.
    var change: SpecDifference.Kind?
    /// Whether an existing ensemble keeps its value if a spec has none.
    var isKept = false
    var json: @Sendable (Owner) -> JSONValue?
    /// The value in a difference, if it is not that of `json`.
    var shown: (@Sendable (Owner) -> String?)?
    var read: @Sendable (inout SpecReader, YAMLNode, inout Owner) -> Void = { _, _, _ in }
    var lines: @Sendable (Owner) -> [String] = { _ in [] }
    var load: @Sendable (inout Owner, String) -> Void = { _, _ in }
    var copy: @Sendable (inout Owner, Owner) -> Void = { _, _ in }

    /// A key with a field of its own.
    static func field<Value>(
        _ name: String, _ field: any WritableKeyPath<Owner, Value?> & Sendable,
        _ value: SpecValue<Value>, _ change: SpecDifference.Kind? = nil, isKept: Bool = false,
        word: String? = nil, shown: (@Sendable (Owner) -> String?)? = nil
    ) -> Self {
        Self(
            name: name, form: value.form, word: word ?? name, change: change, isKept: isKept,
            json: { $0[keyPath: field].map(value.json) }, shown: shown,
            read: { if let read = value.read { $2[keyPath: field] = read(&$0, $1, name) } },
            lines: { $0[keyPath: field].map(value.lines ?? { [value.json($0).bare] }) ?? [] },
            load: { $0[keyPath: field] = value.load($0[keyPath: field], $1) },
            copy: { $0[keyPath: field] = $1[keyPath: field] })
    }

    /// A key that the parser reads itself, because others depend on it.
    static func basic(
        _ name: String, _ form: SpecForm, _ change: SpecDifference.Kind? = nil,
        json: @escaping @Sendable (Owner) -> JSONValue?
    ) -> Self {
        Self(name: name, form: form, word: name, change: change, json: json)
    }

    func means(_ meaning: String, default standard: String? = nil) -> Self {
        var key = self
        key.form = form?.means(meaning, default: standard)
        return key
    }
}

/// The keys of one map, in the order of the record.
struct SpecKeys<Owner: Sendable>: ExpressibleByArrayLiteral, Sendable {
    let all: [SpecKey<Owner>]

    init(arrayLiteral all: SpecKey<Owner>...) { self.all = all }

    var forms: [(String, SpecForm)] { all.compactMap { key in key.form.map { (key.name, $0) } } }
    var names: [String] { forms.map(\.0) }

    func read(_ nodes: [String: YAMLNode], into owner: inout Owner, by reader: inout SpecReader) {
        for key in all { if let node = nodes[key.name] { key.read(&reader, node, &owner) } }
    }

    func json(of owner: Owner) -> JSONValue {
        all.filter { $0.form != nil }.reduce(.object([])) { $0.setting($1.name, $1.json(owner)) }
    }

    /// Returns the lines for the record, with `joint` between each word and its value.
    func lines(of owner: Owner, joint: String) -> [String] {
        all.flatMap { key in key.lines(owner).map { key.word + joint + $0 } }
    }

    func load(_ word: some StringProtocol, _ value: some StringProtocol, into owner: inout Owner) {
        all.first { $0.word == word }?.load(&owner, String(value))
    }

    func changes(_ old: Owner, _ new: Owner, prefix: String = "") -> [(
        SpecDifference.Kind, SettingChange
    )] {
        all.compactMap { key in
            let shown = key.shown ?? { key.json($0)?.bare }
            return key.change.map { ($0, SettingChange(prefix + key.word, shown(old), shown(new))) }
        }
    }

    /// Copies the values whose change is of one of these kinds.
    func copy(_ kinds: SpecDifference.Kind?..., from other: Owner, into owner: inout Owner) {
        for key in all where kinds.contains(key.change) { key.copy(&owner, other) }
    }
}

/// A kind of value: how a spec has it, and how the record does.
struct SpecValue<Value: Sendable>: Sendable {
    let form: SpecForm?
    /// Reads it, given the key's name; nil if the parser does that itself.
    var read: (@Sendable (inout SpecReader, YAMLNode, String) -> Value?)?
    let json: @Sendable (Value) -> JSONValue
    /// Its lines in the record; nil for one line with `json`.
    var lines: (@Sendable (Value) -> [String])?
    /// Returns the value after one more of those lines.
    let load: @Sendable (Value?, String) -> Value?
}

extension SpecValue<String> {
    static let text = string(.text) { $0.text($1, $2) }
    static let word = string(.text) { $0.word($1, $2) }
    static let address = string(.text) { reader, node, _ in reader.listen(node) }
    static let folder = string(.text) {
        $0.folder($1, $2, isHere: [.process, .docker].contains($0.runtime))
    }

    static func string(
        _ form: SpecForm?, read: (@Sendable (inout SpecReader, YAMLNode, String) -> String?)? = nil
    ) -> Self {
        Self(form: form, read: read, json: { .string($0) }, load: { $1 })
    }
}

extension SpecValue<Int> {
    static func number(_ range: ClosedRange<Int>) -> Self {
        Self(
            form: .number(range), read: { $0.integer($1, $2, in: range) }, json: { .integer($0) },
            load: { Int($1) })
    }
}

extension SpecValue<Bool> {
    /// A flag that has an effect with every runtime, or only with one.
    static func flag(onlyFor runtime: RuntimeKind? = nil) -> Self {
        Self(
            form: .flag,
            read: { $0.has(runtime ?? $0.runtime, for: $2, at: $1) ? $0.flag($1, $2) : nil },
            json: { .bool($0) }, load: { $1 == "true" })
    }
}

extension JSONValue {
    /// A string without its quotes, or any other value as JSON.
    var bare: String { string ?? text }
}
