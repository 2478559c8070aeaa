internal import AviaryRecords
import Specs
package import Storage

// The identity in a server's data directories. The server itself writes it, and refuses the data of
// another server (see IdentityCheck).

extension ServerFolder {
    /// The directories that contain the server's identity.
    private var directories: [String] {
        [dataDirectory, server.dataLogDir].compactMap { $0 }
    }

    /// Allows the server to begin a new history once, for the first start of a new ensemble.
    ///
    /// A server whose disk is empty at any later time has lost its data. It takes no part in
    /// elections until it has the data again. Apache ZooKeeper uses the same file.
    package func permitBeginning(in fileSystem: any FileSystem) throws(StorageError) {
        let directory = server.dataLogDir ?? dataDirectory
        try makeEnsembleFolder(in: fileSystem)
        try fileSystem.makeDirectory(directory)
        try AtomicFile.write([], to: directory + "/initialize", in: fileSystem)
    }

    /// Marks the data of a removed member, so that the server does not start from it again.
    package func markRemoved(version: Int64, in fileSystem: any FileSystem) throws(StorageError) {
        for directory in directories {
            guard var identity = try DataIdentity.read(in: directory, of: fileSystem),
                identity.server == ServerID(Int64(server.id)), identity.removed == nil
            else { continue }
            identity.removed = version
            try identity.write(in: directory, of: fileSystem)
        }
    }

    /// Whether the data says that the server was removed, and no newer configuration has it again.
    package var isRemoved: Bool {
        let version = members?.version ?? 0
        return directories.contains { directory in
            let identity = try? DataIdentity.read(in: directory, of: fileSystem)
            guard let identity, identity.server == ServerID(Int64(server.id)),
                let removed = identity.removed
            else { return false }
            return version <= removed
        }
    }

    /// Moves the data of a removed server out of the directories that this new one takes over.
    ///
    /// - Returns: The folders that have that data now.
    package func putAsideRemovedData(of ensemble: String?) throws(StorageError) -> [String] {
        var moved: [String] = []
        for directory in Set(directories).sorted() {
            guard let owner = try? DataIdentity.read(in: directory, of: fileSystem),
                owner.ensemble == ensemble, owner.server != ServerID(Int64(server.id)),
                let version = owner.removed, try fileSystem.exists(directory + "/version-2")
            else { continue }
            let aside =
                "\(directory)/removed-\(owner.server)-\(String(UInt64(bitPattern: version), radix: 16))"
            try SetAside.move(
                directory + "/version-2", into: aside, as: "version-2", in: fileSystem)
            moved.append(aside)
        }
        return moved
    }

    /// Deletes the mark of a removed member, so that the server can join again.
    func readmit(in fileSystem: any FileSystem) throws(StorageError) {
        for directory in directories {
            guard var identity = try DataIdentity.read(in: directory, of: fileSystem),
                identity.server == ServerID(Int64(server.id)), identity.removed != nil
            else { continue }
            identity.removed = nil
            try identity.write(in: directory, of: fileSystem)
        }
    }
}
