import AviaryRecords
import ServerHosts
import Storage

/// Gives a server another history.
///
/// What it had stays beside it. After an interruption at any moment, the next attempt finds one of
/// the two, and never a mixture.
struct DataSwitch {
    private static let staged = "recovering"
    private static let replaced = "replaced-by-recovery"

    let files: ServerFolder
    private var fileSystem: any FileSystem { files.fileSystem }

    init(_ files: ServerFolder) { self.files = files }

    /// The directory for snapshots, and the one for logs if it is another.
    private var directories: [String] {
        let logs = files.server.dataLogDir ?? files.dataDirectory
        return [files.dataDirectory] + (logs == files.dataDirectory ? [] : [logs])
    }

    /// Ends a switch that was interrupted.
    ///
    /// A switch begins only after all of the new history was written.
    func settle() throws(StorageError) {
        for directory in directories where try fileSystem.exists(former(in: directory)) {
            return try exchange()
        }
    }

    /// Writes the new history beside the present one.
    func prepare(_ write: (DataDirectories, any FileSystem) throws -> Void) throws {
        let staged = directories.map { "\($0)/\(DataSwitch.staged)" }
        for directory in staged { try remove(directory) }
        try write(DataDirectories(data: staged[0], dataLog: staged.last), fileSystem)
    }

    /// Removes what `prepare` has written.
    func abandon() {
        for directory in directories { try? remove("\(directory)/\(DataSwitch.staged)") }
    }

    /// Makes the server one of the ensemble `identity` again.
    ///
    /// Its new history is put aside, if it has that already. Then it gets its data from the other servers.
    func withdraw(to identity: String?, hasNewHistory: Bool) throws {
        abandon()
        for directory in directories {
            try DataIdentity(
                ensemble: identity, server: ServerID(Int64(files.server.id)), directory: directory
            ).write(in: directory, of: fileSystem)
            let present = "\(directory)/version-2"
            guard hasNewHistory, try fileSystem.exists(present) else { continue }
            try fileSystem.rename(present, to: try freeName(in: directory))
            try fileSystem.syncDirectory(directory)
        }
    }

    /// Puts the new history in place, as that of a server of the ensemble `identity`.
    ///
    /// The members are those of the spec again.
    func complete(as identity: String) throws {
        for directory in directories {
            // From here on, a server with the former settings refuses the directory.
            try DataIdentity(
                ensemble: identity, server: ServerID(Int64(files.server.id)), directory: directory
            ).write(in: directory, of: fileSystem)
        }
        try exchange()
        for directory in directories { try remove("\(directory)/\(DataSwitch.staged)") }
        try forgetMembers()
    }

    /// Moves the new history into all directories in place of the former one.
    ///
    /// The epochs come last, because they are beside the snapshots: with the former log, they would
    /// make that log look like the best history.
    private func exchange() throws(StorageError) {
        for directory in directories.reversed() {
            let new = "\(directory)/\(DataSwitch.staged)/version-2"
            guard try fileSystem.exists(new) else { continue }
            let present = "\(directory)/version-2"
            if try fileSystem.exists(present) {
                try fileSystem.rename(present, to: former(in: directory))
            }
            try fileSystem.rename(new, to: present)
            try fileSystem.syncDirectory(directory)
        }
        for directory in directories where try fileSystem.exists(former(in: directory)) {
            try fileSystem.rename(former(in: directory), to: try freeName(in: directory))
        }
    }

    private func former(in directory: String) -> String { "\(directory)/\(DataSwitch.replaced)" }

    private func forgetMembers() throws {
        for (directory, prefix) in [
            (files.path, "zoo.cfg"), (files.dataDirectory, "zoo.cfg.dynamic."),
        ] where try fileSystem.exists(directory) {
            for name in try fileSystem.list(directory) where name.hasPrefix(prefix) {
                try fileSystem.remove("\(directory)/\(name)")
            }
        }
        try files.hasJoined()
    }

    /// Returns the name under which the former data stays.
    private func freeName(in directory: String) throws(StorageError) -> String {
        let names = try fileSystem.list(directory)
        var number = 1
        while names.contains("before-recovery-\(number)") { number += 1 }
        return "\(directory)/before-recovery-\(number)"
    }

    private func remove(_ path: String) throws {
        try FileTree.removeIfThere(path, of: fileSystem)
    }
}
