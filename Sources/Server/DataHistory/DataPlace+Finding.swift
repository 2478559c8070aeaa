// Finds the files of a server: at a path that a user has named, or among the servers of an ensemble.

internal import AviaryRecords
internal import Configuration
internal import Messages
package import Storage
internal import SystemCalls

extension DataPlace {
    /// Finds the files at a path that a user has named.
    package static func find(_ path: String, in fileSystem: any FileSystem) throws -> DataPlace {
        guard isConfiguration(path) else { return try DataPlace(at: path, in: fileSystem) }
        guard let bytes = try AtomicFile.read(Files.absolute(path), in: fileSystem) else {
            throw LauncherError(.wrong, "\(path): there is no such file")
        }
        let parsed = ServerConfiguration.parse(FileText.decode(bytes), file: path).configuration
        guard !parsed.dataDirectory.isEmpty else {
            throw LauncherError(.wrong, "\(path) names no dataDir")
        }
        return try DataPlace(
            DataDirectories(data: parsed.dataDirectory, dataLog: parsed.logDirectory),
            in: fileSystem)
    }

    /// Finds the files at a path, and refuses a configuration whose folders have none.
    package static func findSome(_ path: String, in fileSystem: any FileSystem) throws -> DataPlace
    {
        let place = try find(path, in: fileSystem)
        guard place.logs.isEmpty, place.snapshots.isEmpty else { return place }
        throw LauncherError(
            "\(path) leads to \(place.name), and there are neither logs nor snapshots of ZooKeeper. "
                + "Name the directory that has them")
    }

    /// Whether a path names the configuration of a server, such as Kafka's `zookeeper.properties`.
    package static func isConfiguration(_ path: String) -> Bool {
        let fileSystem = POSIXFileSystem()
        let hasUsualName = path.hasSuffix(".cfg") || path.hasSuffix(".conf")
        guard (try? fileSystem.list(path)) == nil else { return false }
        guard let bytes = try? AtomicFile.read(path, in: fileSystem) else { return hasUsualName }
        // The first bytes of every log and snapshot have a zero, and no text has one.
        guard !bytes.contains(0) else { return false }
        let parsed = ServerConfiguration.parse(FileText.decode(bytes), file: path).configuration
        return hasUsualName || !parsed.dataDirectory.isEmpty
    }

    /// Returns the files of the server whose logs reach back farthest; nil if no server has files.
    ///
    /// A server that was away may have got a snapshot in place of older logs.
    package static func longest(
        of servers: [(directories: DataDirectories, fileSystem: any FileSystem)]
    ) -> DataPlace? {
        servers.compactMap { try? DataPlace($0.directories, in: $0.fileSystem) }
            .filter { !$0.logs.isEmpty || !$0.snapshots.isEmpty }
            .min { ($0.logs.first?.zxid ?? Zxid(.max)) < ($1.logs.first?.zxid ?? Zxid(.max)) }
    }

    /// The folders in which servers may have recorded their clients: those of the files, those above
    /// them, and those of a backup.
    ///
    /// The records of a server are beside its `version-2`.
    package var clientFolders: [String] {
        var paths: [String] = []
        for directory in (snapshots + logs).map(\.directory) {
            let slash = directory.lastIndex(of: "/")
            let above = slash.map { String(directory[..<$0]) } ?? (directory == "." ? ".." : ".")
            let copies = BackupFolder.clientsFolder(of: above)
            let servers = ((try? fileSystem.list(copies)) ?? []).sorted()
            for path in [directory, above.isEmpty ? "/" : above]
                + servers.map({ "\(copies)/\($0)" })
            where !paths.contains(path) {
                paths.append(path)
            }
        }
        return paths
    }
}
