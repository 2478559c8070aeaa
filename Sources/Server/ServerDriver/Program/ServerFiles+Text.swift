import Configuration
import Storage
import SystemCalls

// Reads files and folders in the way of Java, and in the encodings of common editors.

extension ServerFiles {
    /// Returns the text of a file; nil if it does not exist.
    static func content(
        of path: String, in fileSystem: any FileSystem
    ) throws(ConfigurationProblem) -> String? {
        do throws(StorageError) {
            if let bytes = try AtomicFile.read(path, in: fileSystem) {
                return FileText.decode(bytes)
            }
            // Java reads the path as ISO 8859-1, so the file may have that name.
            let former = FileText.misread(path)
            guard former != path else { return nil }
            return try AtomicFile.read(former, in: fileSystem).map(FileText.decode)
        } catch {
            throw ConfigurationProblem(.error, error.message, file: error.path, line: nil)
        }
    }

    /// Applies the assignments in scripts next to zoo.cfg, such as `java.env`.
    static func source(
        beside path: String, into environment: inout ServerEnvironment,
        in fileSystem: any FileSystem
    ) -> [ConfigurationProblem] {
        let folder = path.prefix(upTo: path.lastIndex(of: "/") ?? path.startIndex)
        var problems: [ConfigurationProblem] = []
        for file in ServerEnvironment.scripts(in: folder) {
            // That name is common enough for a folder.
            if file.hasSuffix("/environment"), FileStatus(file)?.kind == .directory { continue }
            do throws(ConfigurationProblem) {
                guard let text = try content(of: file, in: fileSystem) else { continue }
                problems += environment.source(text, file: file)
            } catch {
                let message =
                    "\(error.message). The file may set logins or TLS: let the server read it, or "
                    + "remove it"
                problems.append(
                    ConfigurationProblem(
                        environment.hasKeptOptions ? .warning : .error, message, file: file,
                        line: nil))
            }
        }
        return problems
    }

    /// Looks for data in the folders that Apache ZooKeeper has used.
    ///
    /// Java reads zoo.cfg as ISO 8859-1: `zöo` in a UTF-8 file is the folder `zÃ¶o` there.
    mutating func findFormerFolders(in fileSystem: any FileSystem) -> [ConfigurationProblem] {
        func hasData(_ folder: String) -> Bool {
            // After an error the start fails at that folder, and begins no database in the other one.
            (try? fileSystem.exists(folder + "/version-2")) ?? true
        }
        let folders: [(String, WritableKeyPath<ServerConfiguration, String>)] = [
            ("dataDir", \.dataDirectory), ("dataLogDir", \.logDirectory),
        ]
        var problems: [ConfigurationProblem] = []
        for (key, field) in folders {
            let folder = configuration[keyPath: field]
            let former = FileText.misread(folder)
            guard former != folder, !hasData(folder), hasData(former) else { continue }
            configuration[keyPath: field] = former
            for index in configuration.entries.indices where configuration.entries[index].key == key
            {
                configuration.entries[index].value = former
                problems.append(
                    ConfigurationProblem(
                        .warning,
                        "\(key)=\(folder): the data are in \(former), because Apache ZooKeeper "
                            + "reads this file as ISO 8859-1. The server uses that folder",
                        file: path,
                        line: configuration.entries[index].line))
            }
        }
        return problems
    }
}
