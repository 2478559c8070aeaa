import Ensembles
import DataHistory
import ServerHosts
import Storage

// Finds what servers have recorded about their clients.

extension DataOptions {
    /// Reads where clients came from.
    ///
    /// Each server records its own clients only. So the records of all servers of the ensemble count,
    /// unless the user has named the files of one server.
    func clients(of parts: DataParts) -> RecordedClients {
        var clients = RecordedClients()
        let named = parts.places.flatMap(DataOptions.folders(around:))
        for folder in path == nil ? ensembleFolders : named {
            do throws(StorageError) {
                try clients.read(folder.path, in: folder.fileSystem)
            } catch {
                Program.note(
                    "the addresses of some clients are missing: \(error.path) \(error.message)")
            }
        }
        clients.sort()
        return clients
    }

    private typealias Folder = (path: String, fileSystem: any FileSystem)

    private var ensembleFolders: [Folder] {
        guard let found = try? ensemble.find() else { return [] }
        for line in found.unreachable() {
            Program.note("the addresses of some clients are missing: \(line)")
        }
        return found.servers.filter { $0.site.problem == nil }
            .map { ($0.dataDirectory, $0.fileSystem) }
    }

    /// Returns the directories of the files, those above them, and those of a backup.
    ///
    /// The records of a server are beside its `version-2`.
    private static func folders(around place: DataPlace) -> [Folder] {
        var paths: [String] = []
        for directory in (place.snapshots + place.logs).map(\.directory) {
            let slash = directory.lastIndex(of: "/")
            let above = slash.map { String(directory[..<$0]) } ?? (directory == "." ? ".." : ".")
            let copies = BackupFolder.clientsFolder(of: above)
            let servers = ((try? place.fileSystem.list(copies)) ?? []).sorted()
            for path in [directory, above.isEmpty ? "/" : above]
                + servers.map({ "\(copies)/\($0)" })
            where !paths.contains(path) {
                paths.append(path)
            }
        }
        return paths.map { ($0, place.fileSystem) }
    }
}
