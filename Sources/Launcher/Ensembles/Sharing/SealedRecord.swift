import Messages

/// One generation of an ensemble's record, as the hosts and the backup keep it: `record.json`.
struct SealedRecord: Codable, Equatable {
    /// What only the recovery key opens.
    struct Content: Codable, Equatable {
        var files: RecordFiles
        /// How the writer logs in to the hosts; only a machine that attaches from a backup uses it.
        var login: [String]
    }

    private struct Version: Decodable { let version: Int }

    private var version = 1
    let ensemble: String
    let generation: Int64
    /// Milliseconds since 1970; they decide only between two records of one generation.
    let time: Int64
    let writer: String
    /// The identity and the former members, which `attach --without-key` reads.
    let plain: RecordFiles
    private var sealed = ""

    private var label: String { "\(version) \(ensemble) \(generation) \(time) \(writer)" }

    init(
        _ content: Content, of ensemble: String, generation: Int64, time: Int64, writer: String,
        key: RecoveryKey
    ) throws {
        (self.ensemble, self.generation) = (ensemble, generation)
        (self.time, self.writer, plain) = (time, writer, content.files.withoutSecrets)
        sealed = try key.seal(JSONFile.text(content), label: label)
    }

    /// Returns nil for a damaged file, which the next generation replaces.
    static func read(_ text: String?, from place: String) throws -> SealedRecord? {
        if let found: Version = JSONFile.value(text), found.version > 1 {
            throw LauncherError(
                .wrong, "a later release has written the record at \(place). Upgrade aviary here")
        }
        return JSONFile.value(text)
    }

    func open(with key: RecoveryKey?) -> Content? {
        JSONFile.value(key?.open(sealed, label: label))
    }

    static func isOlder(_ one: SealedRecord, _ other: SealedRecord) -> Bool {
        (one.generation, one.time, one.sealed) < (other.generation, other.time, other.sealed)
    }
}
