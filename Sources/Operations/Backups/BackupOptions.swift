import Formats
internal import ServerHosts
package import Storage

/// The options with which a backup was started, so that the doctor can propose the same ones.
package enum BackupOptions {
    private static func file(in folder: String) -> String {
        BackupParts(path: folder).observer + "/options"
    }

    /// Remembers options and their values; nil for those that were not used.
    package static func write(
        _ options: [(name: String, value: String?)], in folder: String
    ) throws(StorageError) {
        let words = options.compactMap { option in
            option.value.map { "\(option.name) \(ShellWord.quoted($0))" }
        }
        // The command may contain a password.
        try LauncherFile.write(words.joined(separator: " "), to: file(in: folder))
    }

    /// Returns the options as the words of a command; none if they are unknown.
    package static func read(in folder: String) -> String {
        (try? LauncherFile.text(file(in: folder))) ?? ""
    }
}
