import Messages
import ServerHosts
import Storage

/// One generation of an ensemble's record, as the hosts and the backup keep it: `record.json`.
struct SealedRecord: Codable, Equatable {
    /// What only the recovery key opens.
    struct Content: Codable, Equatable {
        var files: StateTexts
        /// How the writer logs in to the hosts; only a machine that attaches from a backup uses it.
        var login: [String]
    }

    static let fileName = "record.json"

    private var version = 1
    let ensemble: String
    let generation: Int64
    /// Milliseconds since 1970; they decide only between two records of one generation.
    let time: Int64
    let writer: String
    /// The identity and the former members, which `attach --without-key` reads.
    let plain: StateTexts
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

    init?(_ text: String?) {
        guard let record: SealedRecord = JSONFile.value(text) else { return nil }
        self = record
    }

    /// Reads the file of a record; nil for a damaged one, which the next generation replaces.
    static func text(in path: String, of files: any FileSystem = POSIXFileSystem()) throws
        -> String?
    {
        let text = try LauncherFile.text(path, in: files)
        guard !StateText.isNewer(text ?? "", isSpec: false) else {
            throw LauncherError(
                .wrong, "a later release has written the record \(path). Upgrade aviary here")
        }
        return SealedRecord(text) == nil ? nil : text
    }

    static func open(_ text: String?, with key: RecoveryKey?) -> RecordPlanner.Generation? {
        guard let text, let record = Self(text), let content = record.open(with: key) else {
            return nil
        }
        let hasFormerKey =
            key?.former.isEmpty == false && record.open(with: key?.withoutFormer) == nil
        return .init(
            number: record.generation, time: record.time, text: text, files: content.files,
            hasFormerKey: hasFormerKey)
    }

    func open(with key: RecoveryKey?) -> Content? {
        JSONFile.value(key?.open(sealed, label: label))
    }

    static func isOlder(_ one: SealedRecord, _ other: SealedRecord) -> Bool {
        (one.generation, one.time, one.sealed) < (other.generation, other.time, other.sealed)
    }
}
