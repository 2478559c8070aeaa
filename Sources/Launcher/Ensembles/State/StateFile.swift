import EnsemblePlan
import Formats
import ServerCore
import Specs

/// The texts of the state's files, by their paths in the folder.
typealias StateTexts = [String: String]

/// One file of the state, in the format that all releases read.
struct StateFile: Sendable {
    enum Trait: Sendable {
        /// No release deletes it.
        case lasting
        /// An earlier release or a person may delete it.
        case deletable
        /// It can get an earlier text again.
        case repeating
        /// It can lose its last lines.
        case shrinking
        /// If it is damaged and has no copy, commands do without it or find it elsewhere.
        case dispensable
        /// It is no part of the sealed record.
        case local
        /// It has the lines of a spec.
        case spec
    }

    enum Fault: String, Error {
        case missing, damaged
        case older = "an older copy"
        case newer = "from a later release"
    }

    let name: String
    let traits: [Trait]
    /// Returns false if the text makes no sense.
    private let load: @Sendable (String, inout EnsembleState) -> Bool
    private let save: @Sendable (EnsembleState) throws -> String?

    /// All files with a fixed name; `launcher` is last, because it makes a folder an ensemble.
    static let all: [StateFile] = [
        Self("identity", optional: \.identity, .lasting, .dispensable, read: identity, write: line),
        Self("identity.former", \.formerIdentities, .lasting, read: lines, write: text),
        Self(name: "identity.next", traits: [.deletable]) { text, state in
            guard let next = identity(text) else { return false }
            // An earlier release takes the identity first, and deletes this file afterwards.
            guard !state.identities.contains(next) else { return true }
            state.recovery = .init(identity: next, note: lines(text)?.dropFirst().first)
            return lines(text) != nil
        } save: {
            text([$0.recovery?.identity, $0.recovery?.note].compactMap(\.self))
        },
        // Release 0.2 drops unknown files from the record, but passes the text of this one on.
        Self(name: "begun", traits: [.lasting]) {
            $1.hasBegun = true
            $1.backupSite = JSONFile.value(JSONValue(parsing: $0)?["backup"]?.text)
            return true
        } save: {
            try $0.backupSite.map { try JSONFile.text(["backup": $0]) } ?? ($0.hasBegun ? "" : nil)
        },
        Self(
            "operator", optional: \.credential, .deletable, .dispensable,
            read: OperatorCredential.init(file:), write: { line($0.authentication) }),
        // It has a folder of its own, which the container of a backup mounts.
        Self(
            "secret/servers", optional: \.secret, .lasting, .dispensable,
            read: { (try? ServerSecret($0, file: "")) == nil ? nil : lines($0)?.first }, write: line
        ),
        Self(
            "tls/ca.json", optional: \.authority, .lasting, read: { AuthorityRecord($0) },
            write: \.text),
        Self(
            "tls/issued.json", \.certificates, .lasting, read: JSONFile.value, write: JSONFile.text),
        Self("repairs.json", \.repairs, .lasting, .repeating, read: ledger, write: text(of:)),
        servers("former", \.former, .lasting),
        // This one is a folder, and its text is the names in it.
        Self(
            "removed", \.removed, .deletable, .repeating, .shrinking, read: { lines($0 + "\n") },
            write: { $0.sorted().joined(separator: "\n") }),
        Self(
            "leftovers", \.leftovers, .repeating, .shrinking,
            read: { lines("\n" + $0).map { Set($0.compactMap { Int($0) }) } },
            write: { text($0.sorted().map(String.init)) }),
        servers("successors", \.successors, .deletable),
        Self("restoring", optional: \.restore, read: { RestoreSteps.Mark($0) }, write: \.text),
        Self(
            "copies", \.hasCopies, .deletable, .repeating, read: { _ in true },
            write: { $0 ? "" : nil }),
        Self(
            "spec", optional: \.specFile, .local, .repeating, .dispensable,
            read: { lines($0)?.first }, write: line),
        Self("backups", \.backups, .local, .repeating, .dispensable, read: lines, write: text),
        Self(
            "recovery-key", optional: \.recoveryKey, .local, read: { RecoveryKey(stored: $0) },
            write: \.text),
        Self(
            SealedRecord.fileName, optional: \.record, .local, .dispensable,
            read: { SealedRecord($0) == nil ? nil : $0 }, write: { $0 }),
        spec("wanted", \.wanted, .deletable),
        spec("launcher", \.spec, .lasting),
    ]

    private static let byName = Dictionary(uniqueKeysWithValues: all.map { ($0.name, $0) })

    static func named(_ name: String) -> StateFile? {
        name.hasPrefix("held-") ? Int(name.dropFirst(5)).map(hold) : byName[name]
    }

    /// Returns the files of holds among these names, and all other files.
    static func all(with names: some Sequence<String>) -> [StateFile] {
        Set(names).filter { byName[$0] == nil }.sorted().compactMap(named) + all
    }

    static func hold(of id: Int) -> StateFile {
        Self(
            "held-\(id)", optional: \.holds[id], .deletable, .repeating,
            read: { .init(rawValue: lines($0)?.first ?? "") }, write: { line($0.rawValue) })
    }

    // MARK: Reading and writing

    func decode(_ text: String, into state: inout EnsembleState) throws(Fault) {
        if StateText.isNewer(text, isSpec: traits.contains(.spec)) { throw .newer }
        guard !text.utf8.contains(0), load(text, &state) else { throw .damaged }
    }

    /// Returns why this release cannot use a text; nil if it can.
    func fault(of text: String) -> Fault? {
        var scratch = EnsembleState(folder: EnsembleFolder("", home: ""))
        do { try decode(text, into: &scratch) } catch { return error }
        return nil
    }

    /// Returns the file's text after an update; nil if the file must go.
    func encode(_ new: EnsembleState, after old: EnsembleState, whose text: String?) throws
        -> String?
    {
        let known = try save(old)
        let next = try save(new)
        guard next != known else { return text }
        let keep = traits.contains(.spec) ? StateText.spec : StateText.json
        return next.map { keep($0, text ?? "", known ?? "") }
    }
}

// The formats.
extension StateFile {
    private typealias Field<Value> = any WritableKeyPath<EnsembleState, Value> & Sendable

    private init<Value>(
        _ name: String, _ field: Field<Value>, _ traits: Trait...,
        read: @escaping @Sendable (String) -> Value?,
        write: @escaping @Sendable (Value) throws -> String?
    ) {
        self.init(name: name, traits: traits) { text, state in
            read(text).map { state[keyPath: field] = $0 } != nil
        } save: {
            try write($0[keyPath: field])
        }
    }

    private init<Value>(
        _ name: String, optional field: Field<Value?>, _ traits: Trait...,
        read: @escaping @Sendable (String) -> Value?, write: @escaping @Sendable (Value) -> String
    ) {
        self.init(name: name, traits: traits) { text, state in
            read(text).map { state[keyPath: field] = $0 } != nil
        } save: {
            $0[keyPath: field].map(write)
        }
    }

    private static func spec(_ name: String, _ field: Field<EnsembleSpec?>, _ trait: Trait) -> Self
    {
        Self(name: name, traits: [trait, .spec]) {
            $1[keyPath: field] = EnsembleRecord.spec($0, name: $1.name)
            return StateText.isWhole(spec: $0) && $1[keyPath: field]?.servers != []
        } save: {
            $0[keyPath: field].map(EnsembleRecord.text)
        }
    }

    private static func servers(_ name: String, _ field: Field<[ServerSpec]>, _ trait: Trait)
        -> Self
    {
        Self(name, field, trait, .spec) {
            StateText.isWhole(spec: $0) ? EnsembleRecord.spec($0, name: "").servers : nil
        } write: {
            let spec = EnsembleSpec(name: "", runtime: .process, config: [], servers: $0)
            return $0.isEmpty ? nil : EnsembleRecord.text(of: spec)
        }
    }

    private static func identity(_ text: String) -> String? {
        let word = text.prefix { !$0.isWhitespace }
        return word.dropLast(16).hasSuffix(".") ? String(word) : nil
    }

    private static func lines(_ text: String) -> [String]? {
        text.hasSuffix("\n") ? text.split(separator: "\n").map(String.init) : nil
    }

    private static func line(_ text: String) -> String { text + "\n" }

    private static func text(_ lines: [String]) -> String? {
        lines.isEmpty ? nil : lines.map(line).joined()
    }

    private static func ledger(_ text: String) -> RepairLedger? {
        guard let json = JSONValue(parsing: text) else { return nil }
        var ledger = RepairLedger()
        ledger.attempts = (json["attempts"]?.elements ?? []).compactMap(\.integer).map(Double.init)
        // Another machine, with another login, can have begun the repair.
        ledger.goal = json["goal"]?.string.map { EnsembleRecord.text($0, login: []) }
        ledger.failure = json["failure"]?.string
        return ledger
    }

    private static func text(of ledger: RepairLedger) -> String? {
        JSONValue.fields([
            "attempts": .list(ledger.attempts.map { .integer(Int($0)) }),
            "goal": JSONValue(ledger.goal), "failure": JSONValue(ledger.failure),
        ]).text + "\n"
    }
}
