import AviaryRecords
import Storage

/// Records to which server and ensemble the data in a directory belong.
///
/// It is checked before any data is read, and updated when the members change. `IdentityCheck`
/// makes the decisions.
final class ServerIdentity {
    private let server: ServerID
    private let directories: [String]
    private let fileSystem: any FileSystem
    private var wasMember: Bool
    /// The founding at the start; nil if the server keeps none.
    private(set) var founding: Founding?

    /// Checks the directories of an ensemble member.
    ///
    /// Returns nil for a standalone server, whose data belong to no ensemble.
    ///
    /// - Throws: an error if the server must not start with these directories.
    init?(
        _ files: ServerFiles, _ directories: DataDirectories, _ fileSystem: any FileSystem
    ) throws(StorageError) {
        guard !files.configuration.isStandalone else { return nil }
        self.server = files.server
        self.fileSystem = fileSystem
        self.wasMember = files.membership.version > 0
        let data = AbsolutePath.of(directories.data)
        let logs = AbsolutePath.of(directories.dataLog)
        self.directories = data == logs ? [data] : [data, logs]
        var check = IdentityCheck(
            ensemble: files.configuration.ensemble, server: server,
            version: files.membership.version, places: [])
        for directory in self.directories {
            check.places.append(
                try IdentityCheck.Place(lookingAt: directory, in: fileSystem))
        }
        switch check.verdict {
        case .refuse(let error): throw error
        case .start(let changed):
            if files.configuration.keepsFounding, check.ensemble == nil {
                founding = try FoundingFile(directories, in: fileSystem).open(check.places)
            }
            for place in changed { try place.identity?.write(in: place.path, of: fileSystem) }
        }
    }

    /// Records a configuration that is now in force.
    ///
    /// A server that was removed by it must not start again with its old data.
    func noteCommitted(_ membership: Membership) throws(StorageError) {
        let isMember = membership.member(server) != nil
        defer { wasMember = wasMember || isMember }
        guard membership.version > 0 else { return }
        for directory in directories {
            let identity = try DataIdentity.read(in: directory, of: fileSystem)
            let next = identity?.after(
                version: membership.version, isMember: isMember, wasMember: wasMember)
            try next?.write(in: directory, of: fileSystem)
        }
    }
}
