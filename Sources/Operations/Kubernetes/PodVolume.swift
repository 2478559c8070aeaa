import AviaryRecords
import Configuration
import ContainerImage
import ServerCore
import ServerHosts
import Storage
import SystemCalls

/// The data directories of a pod, while no server uses them.
struct PodVolume {
    private static let recoveredPrefix = "recovered-"
    private static let membersPrefix = "zoo.cfg.dynamic"

    let directories: DataDirectories
    private let fileSystem = POSIXFileSystem()

    init(_ plan: ContainerPlan) {
        directories = DataDirectories(
            data: plan.storage.first ?? "/data", dataLog: plan.storage.last)
    }

    var backupNotePath: String { directories.data + "/" + BackupNote.fileName }

    /// What the backup has told this pod last.
    var backupNote: BackupNote? { LauncherFile.firstLine(backupNotePath).flatMap(BackupNote.init) }

    /// Both directories, that of the logs first.
    private var folders: [String] {
        directories.data == directories.dataLog
            ? [directories.data] : [directories.dataLog, directories.data]
    }

    /// Returns the names in a folder; an error must not pass for an empty volume.
    private func names(in folder: String) throws(StorageError) -> [String] {
        try fileSystem.exists(folder) ? fileSystem.list(folder) : []
    }

    func facts() throws(StorageError) -> VolumeFacts {
        let top = try names(in: directories.data)
        let files = try names(in: directories.snapshots) + names(in: directories.logs)
        var facts = VolumeFacts()
        facts.hasData = files.contains {
            ($0.hasPrefix("snapshot.") || $0.hasPrefix("log.")) && !$0.hasSuffix(".tmp")
        }
        facts.hasMembers = top.contains {
            $0.hasPrefix(PodVolume.membersPrefix + ".") && !$0.hasSuffix(".next")
        }
        facts.hasEpoch = files.contains("currentEpoch")
        facts.recovered = top.filter { $0.hasPrefix(PodVolume.recoveredPrefix) }
            .map { String($0.dropFirst(PodVolume.recoveredPrefix.count)) }
        if facts.hasData {
            facts.members = try members()
            // One of two volumes can be lost.
            for folder in folders {
                facts.identity =
                    try DataIdentity.read(in: folder, of: fileSystem)?.ensemble ?? facts.identity
            }
        } else {
            facts.token = try token()
        }
        return facts
    }

    /// Returns the members with which the entrypoint would start the server.
    func members() throws(StorageError) -> Membership? {
        let lists = try names(in: directories.data).filter { $0.hasPrefix(PodVolume.membersPrefix) }
            .map { (DynamicFile.version(ofFile: $0), "\(directories.data)/\($0)") }
        for (version, path) in lists.sorted(by: { $0.0 > $1.0 }) where version > 0 {
            let bytes = try AtomicFile.read(path, in: fileSystem, sizeMax: 1 << 20) ?? []
            let text = String(decoding: bytes, as: UTF8.self)
            if !text.isEmpty, let members = try? DynamicFile.parse(text, file: path) {
                return members
            }
        }
        return nil
    }

    private func token() throws(StorageError) -> String {
        let path = directories.data + "/aviary-volume"
        if let token = try LauncherFile.text(path, in: fileSystem) { return token }
        let token = randomWord()
        try fileSystem.makeDirectory(directories.data)
        try AtomicFile.write(Array(token.utf8), to: path, in: fileSystem)
        return token
    }

    /// Removes the lists of members: without data they can be those of a former ensemble.
    func forgetMembers() throws(StorageError) {
        for name in try names(in: directories.data) where name.hasPrefix(PodVolume.membersPrefix) {
            try fileSystem.remove("\(directories.data)/\(name)")
        }
    }

    /// Where `aviary recover` writes the history of a new identity.
    func recovered(as identity: String) -> DataDirectories {
        let name = "/" + PodVolume.recoveredPrefix + identity
        return DataDirectories(data: directories.data + name, dataLog: directories.dataLog + name)
    }

    /// Removes the histories that were written, and never came into force.
    func removeRecovered() throws {
        for folder in folders {
            for name in try names(in: folder) where name.hasPrefix(PodVolume.recoveredPrefix) {
                try FileTree.remove("\(folder)/\(name)", in: fileSystem)
            }
        }
    }

    /// Moves data of another identity aside, and the recovered data of this one into its place.
    ///
    /// The identity of a folder changes while it has no history. So after a crash at any moment, the
    /// same call does the rest.
    ///
    /// - Returns: The name of the folder that has the old data.
    func switchHistory(to identity: String, of server: ServerID) throws -> String {
        let former = "before-\(identity)"
        try forgetMembers()
        for folder in folders {
            let new = "\(folder)/\(PodVolume.recoveredPrefix)\(identity)"
            if try DataIdentity.read(in: folder, of: fileSystem)?.ensemble != identity {
                if try fileSystem.exists(folder + "/version-2") {
                    try SetAside.move(
                        folder + "/version-2", into: "\(folder)/\(former)", as: "version-2",
                        in: fileSystem)
                }
                try DataIdentity(ensemble: identity, server: server, directory: folder)
                    .write(in: folder, of: fileSystem)
            }
            guard try fileSystem.exists(new) else { continue }
            for name in try names(in: new) {
                try fileSystem.rename("\(new)/\(name)", to: "\(folder)/\(name)")
            }
            for each in [folder, new] { try fileSystem.syncDirectory(each) }
            try Files.removeDirectory(new)
        }
        return former
    }
}

/// Returns 64 random bits as text.
func randomWord() -> String { String(UInt64.random(in: .min ... .max), radix: 16) }
