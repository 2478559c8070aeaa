// Checks, before a server starts, whether it can read the files that its settings name.
//
// Only the server itself can judge keys, certificates and logins. So the launcher starts it in an
// empty folder, where it reads them. The server ends by itself, because the launcher holds its
// client port.

internal import Configuration
internal import ServerHosts
internal import Storage
import SystemCalls

/// A start that ends before the server serves clients.
struct StartRehearsal {
    private let folder: ServerFolder
    private let binary: String

    init(_ folder: ServerFolder, binary: String) {
        self.folder = folder
        self.binary = binary
    }

    /// Returns the errors with which the server would refuse to start, in its own words.
    func problems() -> [ConfigurationProblem] {
        let settings = folder.configurationText.split(separator: "\n")
        // The reader of zoo.cfg checks all other settings.
        let namesFiles = ["ssl", "secureclient", "sasl", "login", "portunification", "https"]
        guard
            settings.contains(where: { line in
                namesFiles.contains { key(line).lowercased().contains($0) }
            })
        else { return [] }
        let mark = String(UInt64.random(in: .min ... .max), radix: 36)
        let path = "\(Files.temporaryFolder)/aviary-check-\(mark)"
        defer { try? FileTree.remove(path, in: POSIXFileSystem()) }
        let held = (0..<3).compactMap {
            PortReservation.take(21_811 + 7 * $0, isLoopback: true, orAny: true)
        }
        defer { for each in held { each.close() } }
        guard held.count == 3, (try? write(settings, to: path, held.map(\.port))) != nil else {
            return []
        }
        let words = ["env", "-u", "AVIARY_LOG_FORMAT", binary, "server", path + "/zoo.cfg"]
        let result = Command.run(words, seconds: 10)
        // The server exits with 2 if its configuration is wrong, and `aviary server` turns that
        // into 65.
        guard [2, 65].contains(result.code) else { return [] }
        return result.errors.split(separator: "\n").compactMap { line in
            guard let mark = line.firstRange(of: "error: ") else { return nil }
            // A file that the settings name, such as a JAAS file, is part of the message.
            let place = line[..<mark.lowerBound]
            let isOther = place.hasPrefix("/") && !place.hasPrefix(path)
            return ConfigurationProblem(
                .error, (isOther ? String(place) : "") + String(line[mark.upperBound...]),
                file: folder.configurationPath, line: nil)
        }
    }

    private func key(_ line: Substring) -> Substring { line.prefix { $0 != "=" } }

    /// Writes the same settings for a single server that nothing can reach.
    private func write(
        _ settings: [Substring], to path: String, _ ports: [Int]
    ) throws {
        let fileSystem = POSIXFileSystem()
        let replaced = [
            "dataDir", "dataLogDir", "dynamicConfigFile", "standaloneEnabled", "metricsProvider.",
            "admin.serverPort", "admin.serverAddress", "secureClientPort",
            "secureClientPortAddress", "audit.enable",
        ]
        var lines = settings.filter { line in !replaced.contains { key(line).hasPrefix($0) } }
            .map(String.init)
        lines += ["dataDir=\(path)/data", "standaloneEnabled=false"]
        lines += ["admin.serverPort=\(ports[1])", "admin.serverAddress=127.0.0.1"]
        if settings.contains(where: { key($0) == "secureClientPort" }) {
            lines += ["secureClientPort=\(ports[0])", "secureClientPortAddress=127.0.0.1"]
        }
        let id = folder.server.id
        lines.append("server.\(id)=127.0.0.1:\(ports[1]):\(ports[2]);127.0.0.1:\(ports[0])")
        try LauncherFile.makeDirectory(path, in: fileSystem)
        try LauncherFile.makeDirectory(path + "/data", in: fileSystem)
        try LauncherFile.write("\(id)\n", to: path + "/data/myid")
        try LauncherFile.write(lines.joined(separator: "\n") + "\n", to: path + "/zoo.cfg")
    }
}

extension ServerFolder {
    /// The last error line in the log of a server whose last start has failed; nil if it ended
    /// normally.
    var failureToStart: String? {
        guard let file = try? fileSystem.open(logPath, .read), let size = try? file.size(),
            let bytes = try? file.read(at: max(logMark(size: size), size - 4096), count: 4096)
        else { return nil }
        return Self.failure(in: String(decoding: bytes, as: UTF8.self))
    }

    /// Finds the error that has ended a start in the end of its log.
    ///
    /// After an error about damaged data, other threads of the server can still have written several
    /// lines.
    static func failure(in log: String) -> String? {
        let lines = log.split(separator: "\n")
        let last = lines.suffix(3).last { line in
            ["ERROR", "error: ", "\"error\"", "Fatal"].contains { line.contains($0) }
        }
        return (last ?? lines.last { StorageError.damage(in: String($0)) != nil }).map(String.init)
    }
}
