// What a takeover compares before and after it has replaced a server.

internal import Configuration
import ServerHosts

/// The settings that the process of a server runs with.
struct RunningSettings {
    private let text: String
    private let options: [String]
    /// The absolute paths of `dataDir` and `dataLogDir`, by key.
    private let folders: [(key: String, path: String)]

    /// Reads those of a process; nil if this user may not see them.
    init?(of server: LocalServer) {
        guard let image = ProcessImage(of: server.pid) else { return nil }
        self.init(image, server.configuration)
    }

    init?(_ image: ProcessImage, _ configuration: String) {
        guard let text = image.text(of: configuration) else { return nil }
        self.text = text
        options = image.serverOptions
        let settings = ServerConfiguration.parse(text, file: configuration).configuration
        // An absolute path changes only if the operator edits the file.
        folders = [("dataDir", settings.dataDirectory), ("dataLogDir", settings.logDirectory)]
            .filter { !$0.1.hasPrefix("/") }.map { (key: $0.0, path: image.path($0.1)) }
    }

    /// Returns the names of the settings that a later server has with other values; nil if there are
    /// none.
    ///
    /// The values are left out, because they can be passwords.
    func differences(to new: RunningSettings) -> String? {
        let moved = folders.filter { old in
            new.folders.contains { $0.key == old.key && $0.path != old.path }
        }
        let names =
            JavaOptions.differences(between: options, and: new.options, file: new.text)
            + moved.map { $0.key }
        return names.isEmpty ? nil : names.joined(separator: ", ")
    }
}
