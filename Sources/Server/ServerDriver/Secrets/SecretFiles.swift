import AviaryJute
import Configuration
import ServerCore
import Storage

/// The file that names the wanted secret, and the one in which the server keeps those that it accepts.
///
/// Because of the second file, an operator can replace the secret without keeping the former one.
struct SecretFiles {
    private let source: String
    private let isSourceNamed: Bool
    private let stored: String
    private let fileSystem: any FileSystem

    init(_ files: ServerFiles, in fileSystem: any FileSystem) {
        let named = files.configuration.secretFile
        source = named.map(AbsolutePath.of) ?? SecretFile.path(beside: files.path)
        isSourceNamed = named != nil
        stored = files.configuration.dataDirectory + "/" + SecretFile.storedName
        self.fileSystem = fileSystem
    }

    /// When the wanted secret was written; nil if there is no file.
    var changeTime: Int64? { FileChange.nanoseconds(source) }

    /// Returns the wanted secret; nil without a file, which never turns a secret off.
    func wanted() throws(ConfigurationProblem) -> ServerSecret? {
        if let text = try ServerFiles.content(of: source, in: fileSystem) {
            return try ServerSecret(text, file: source)
        }
        guard isSourceNamed else { return nil }
        throw ConfigurationProblem(
            .error, "there is no such file, and \(SecretFile.key) names it", file: source, line: nil
        )
    }

    func state() throws(ConfigurationProblem) -> SecretState {
        guard let text = try ServerFiles.content(of: stored, in: fileSystem) else {
            return SecretState()
        }
        guard let state = SecretState(text: text) else {
            throw ConfigurationProblem(
                .error,
                "this file is damaged, or a later release has written it. Delete it: the server then "
                    + "takes the secret in \(source)", file: stored, line: nil)
        }
        return state
    }

    func save(_ state: SecretState) throws(StorageError) {
        guard state != SecretState() else { return try AtomicFile.remove(stored, in: fileSystem) }
        try AtomicFile.write(Array(state.text.utf8), to: stored, in: fileSystem, isPrivate: true)
    }
}
