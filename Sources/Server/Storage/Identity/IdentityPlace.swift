internal import AviaryRecords

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

// Examines a data directory, for a server that starts from it and for `aviary doctor`.

extension IdentityCheck.Place {
    /// Examines a directory on this machine.
    ///
    /// - Throws: An error if the directory or its file `identity` cannot be read.
    package init(lookingAt path: String, in fileSystem: any FileSystem) throws(StorageError) {
        let folder = path + "/version-2"
        let names = try fileSystem.exists(folder) ? fileSystem.list(folder) : []
        let hasHistory = names.contains { $0.hasPrefix("snapshot.") || $0.hasPrefix("log.") }
        self.init(path: path, identity: nil, hasHistory: hasHistory)
        guard hasHistory else { return }
        identity = try DataIdentity.read(in: path, of: fileSystem)
        guard let identity, identity.directory != path,
            !IdentityCheck.Place.isSame(identity.directory, path),
            let original = try? DataIdentity.read(in: identity.directory, of: fileSystem)
        else { return }
        originalExists =
            original.directory == identity.directory && original.server == identity.server
            && original.ensemble == identity.ensemble
    }

    /// Returns whether two paths lead to the same directory.
    private static func isSame(_ path: String, _ other: String) -> Bool {
        var first = stat()
        var second = stat()
        guard unsafe stat(path, &first) == 0, unsafe stat(other, &second) == 0 else {
            return false
        }
        return first.st_dev == second.st_dev && first.st_ino == second.st_ino
    }
}
