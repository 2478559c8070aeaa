import AviaryRecords
import Configuration
import Messages
import ServerHosts

/// What a host tells about a server from before its adoption.
struct FormerServer {
    /// The path of its zoo.cfg.
    var path: String
    /// A zoo.cfg with the same effect in any folder, and without options.
    var settings: String
    var members: String
    /// Nil for the user of the login.
    var user: String?
    var unit: String?

    var directories: Set<String> {
        let parsed = ServerConfiguration.parse(settings, file: path).configuration
        return [parsed.dataDirectory, parsed.logDirectory]
    }

    var message: HostMessage {
        HostMessage(
            words: ["ok", path, members, user ?? "", unit ?? ""], payload: Array(settings.utf8))
    }
}

extension FormerServer {
    /// Reads an answer without its first word.
    init(_ answer: HostMessage) throws(LauncherError) {
        let words = answer.words
        guard words.count == 4 else { throw LauncherError("no answer that this version knows") }
        self.init(
            path: words[0], settings: String(decoding: answer.payload, as: UTF8.self),
            members: words[1],
            user: words[2].isEmpty ? nil : words[2], unit: words[3].isEmpty ? nil : words[3])
    }

    /// Reads the files and the options of a process.
    init(_ path: String, of image: ProcessImage) throws {
        guard let text = image.text(of: path) else { throw LauncherError("\(path) cannot be read") }
        let environment = image.sourced(beside: path)
        let (parsed, problems) = ServerConfiguration.parse(
            text, file: path, environment: environment)
        if let error = problems.first(where: { $0.severity == .error }) {
            throw LauncherError(error.description)
        }
        // The launcher has other defaults for these keys.
        var values = [
            "4lw.commands.whitelist": "srvr",
            "tickTime": "\(parsed.tickTime)", "autopurge.purgeInterval": "\(parsed.purgeInterval)",
        ]
        values.merge(environment.values(with: PropertiesFile(text).entries)) { $1 }
        let lines = values.sorted { $0.key < $1.key }.map { key, value in
            let isPath = MountedFiles.isFile(key) || ["dataDir", "dataLogDir"].contains(key)
            let whole = isPath && !value.isEmpty ? image.path(value) : value
            return "\(key)=\(PropertiesFile.escaped(whole, keepsUnicode: true))\n"
        }
        let members = try parsed.dynamicConfigFile.map {
            try DynamicFile.parse(image.text(of: $0) ?? "", file: $0)
        }
        self.init(
            path: path, settings: lines.joined(), members: (members ?? parsed.membership).text)
    }
}
