// Reads zoo.cfg files for an import, with their dynamic files and myid files.

internal import AviaryRecords
internal import Configuration
import Formats
import Messages
internal import Storage
import SystemCalls

extension EnsembleImport {
    /// Makes a spec from zoo.cfg files, or from directories that contain one each.
    ///
    /// Without `needsIDs`, a `myid` that this user may not read counts as missing.
    package static func configurations(
        _ paths: [String], name: String, needsIDs: Bool = true
    ) throws -> EnsembleImport {
        var files: [ConfigurationFile] = []
        var notes: [Message] = []
        for path in paths {
            let reader = ConfigurationReader(try file(at: path))
            files.append(try reader.read(&notes, needsID: needsIDs))
        }
        var result = try ConfigurationImport.run(name: name, files: files)
        result.notes = notes + result.notes
        return result
    }

    /// Makes a spec from what the hosts have read: for each server its zoo.cfg, and its members.
    package static func texts(
        _ all: [(id: Int, path: String, settings: String, members: String)], name: String
    ) throws -> EnsembleImport {
        let files = try all.map {
            ConfigurationFile(
                path: $0.path, id: $0.id,
                configuration: ServerConfiguration.parse($0.settings, file: $0.path).configuration,
                membership: try Membership(text: Array($0.members.utf8)))
        }
        return try ConfigurationImport.run(name: name, files: files).checked()
    }

    private static func file(at path: String) throws -> String {
        if path == "-" { return path }
        let fileSystem = POSIXFileSystem()
        guard try fileSystem.exists(path) else {
            throw LauncherError(
                .wrong, "there is no file \(path). Name a zoo.cfg, or a directory with one")
        }
        let inside = path + "/zoo.cfg"
        if try fileSystem.exists(inside) { return inside }
        guard let names = try? fileSystem.list(path) else { return path }
        let others = names.filter { $0.hasSuffix(".cfg") || $0.hasSuffix(".conf") }.sorted()
        let file = others.first.map { ShellWord.quoted("\(path)/\($0)") } ?? "ZOO_CFG"
        throw LauncherError(
            .wrong,
            "There is no zoo.cfg in the folder \(path). Name the file itself: \(run: .import, file)"
        )
    }
}

/// Reads one zoo.cfg with the files that belong to it.
private struct ConfigurationReader {
    let path: String
    private let fileSystem = POSIXFileSystem()

    init(_ path: String) { self.path = path }

    private var folder: String {
        path.lastIndex(of: "/").map { String(path[..<$0]) } ?? "."
    }

    func read(_ notes: inout [Message], needsID: Bool) throws -> ConfigurationFile {
        guard let text = try text(of: path) else {
            throw LauncherError(.wrong, "\(path) cannot be read: 'ls -l \(path)' shows why")
        }
        let (configuration, problems) = ServerConfiguration.parse(text, file: path)
        let errors = problems.filter { $0.severity == .error }
        guard errors.isEmpty else {
            let all = errors.map(\.description).joined(separator: "\n")
            throw LauncherError(
                .wrong, all + "\nNo server would start from this file. Correct it first")
        }
        notes += problems.map { Message($0.description) }
        var file = ConfigurationFile(
            path: path, configuration: configuration, membership: configuration.membership)
        if let dynamic = configuration.dynamicConfigFile {
            file.membership = try membership(in: dynamic)
        }
        do throws(StorageError) { file.id = try id(configuration.dataDirectory) } catch {
            if needsID || error.code != .permission { throw error }
        }
        // The last entry counts, and zoo.cfg takes precedence.
        file.configuration.entries.insert(contentsOf: loginSettings(&notes), at: 0)
        return file
    }

    /// Returns the settings for logins in the scripts beside the zoo.cfg, where Apache ZooKeeper needs them.
    private func loginSettings(_ notes: inout [Message]) -> [PropertiesFile.Entry] {
        // The options of this process are not those of the server.
        let cleared = ServerEnvironment.optionNames.map { $0 + "=" }
        var environment = ServerEnvironment(entries: cleared + ProcessEnvironment.entries)
        for file in ServerEnvironment.scripts(in: Files.absolute(folder)) {
            guard let script = try? text(of: file) else {
                if let status = FileStatus(file), status.kind != .directory {
                    let note =
                        "\(file) cannot be read, and may set logins or TLS. Add such settings to the spec, under config"
                    notes.append(Message(note))
                }
                continue
            }
            for problem in environment.source(script, file: file) where problem.severity == .error {
                let note =
                    "\(file) needs a shell from line \(problem.line ?? 1) on, and may set logins or TLS "
                    + "there. Add these settings to the spec, under config"
                notes.append(Message(note))
            }
        }
        return environment.loginSettings
    }

    /// Reads the dynamic file from its path; if the files were copied, from the folder of the
    /// zoo.cfg.
    private func membership(in dynamic: String) throws -> Membership {
        let name = dynamic.split(separator: "/").last.map(String.init) ?? dynamic
        for candidate in [dynamic, "\(folder)/\(name)"] {
            guard let text = try text(of: candidate) else { continue }
            let membership: Membership
            do throws(ConfigurationProblem) {
                membership = try DynamicFile.parse(text, file: candidate)
            } catch {
                throw LauncherError(.wrong, "\(error.description). Correct that line first")
            }
            guard membership.members.isEmpty else { return membership }
            throw LauncherError(
                .wrong,
                "\(candidate) lists no server, but \(path) takes its members from it. Copy the "
                    ++ "file from another server of the ensemble, or import that server: "
                    ++ "\(run: .import, "HOST:PORT")")
        }
        throw LauncherError(
            .wrong,
            "\(path) needs the dynamic file \(dynamic), which is missing: copy it to \(folder)")
    }

    /// Returns the id from the server's `myid` file; nil if no such file has a valid id.
    private func id(_ data: String) throws(StorageError) -> Int? {
        for candidate in ["\(data)/myid", "\(folder)/\(data)/myid", "\(folder)/myid"] {
            guard let text = try text(of: candidate) else { continue }
            if let id = try? MyID.parse(text, file: candidate) { return Int(id.rawValue) }
        }
        return nil
    }

    private func text(of path: String) throws(StorageError) -> String? {
        try NamedFile.read(path, in: fileSystem).map { FileText.decode($0) }
    }
}
