package import Messages
package import ServerHosts
package import Specs
package import Storage

/// The folder of one ensemble on this machine; `$AVIARY_HOME/<ensemble>/<id>/` belongs to one
/// server.
package struct EnsembleFolder: Sendable {
    /// The name of the ensemble.
    package let name: String
    /// The absolute path.
    package let path: String
    /// A new credential in place of a lost one, until a change saves it.
    package var newCredential: OperatorCredential?

    /// Creates a value for the folder of the ensemble `name` in `home`.
    package init(_ name: String, home: String) {
        self.name = name
        self.path = home + "/" + name
    }

    private var recordPath: String { path + "/launcher" }

    // The desired spec of a change in progress; see Change/.
    private var wantedPath: String { path + "/wanted" }

    /// Saves the running spec with its ports, for `down`, `status` and the next `up`.
    package func save(_ spec: EnsembleSpec) throws(StorageError) {
        try save(spec, to: recordPath)
    }

    /// Saves the desired spec of a change until the change is complete.
    package func saveWanted(_ spec: EnsembleSpec) throws(StorageError) {
        try save(spec, to: wantedPath)
    }

    private func save(_ spec: EnsembleSpec, to file: String) throws(StorageError) {
        try makeDirectory()
        try LauncherFile.write(EnsembleRecord.text(of: spec), to: file)
        share()
    }

    /// Creates the folder, and lets only its owner read it: it contains passwords.
    package func makeDirectory() throws(StorageError) {
        try LauncherFile.makeDirectory(path, in: POSIXFileSystem())
    }

    /// Whether the ensemble was removed, together with its record.
    package var isGone: Bool {
        !((try? POSIXFileSystem().exists(recordPath)) ?? true)
    }

    /// The error for an ensemble folder that was deleted.
    package var removal: LauncherError {
        LauncherError(
            .unreachable,
            "ensemble \(name) was removed by another command: \(recordPath) does not exist "
                ++ "any more. To start a new one: '\(run: .up, "--ensemble", name)'")
    }

    /// Returns the saved spec; nil if there is no such ensemble.
    package func load() throws -> EnsembleSpec? { try load(recordPath) }

    /// Returns the desired spec of a change that is not complete; nil if there is none.
    package func loadWanted() throws -> EnsembleSpec? { try load(wantedPath) }

    /// Whether a change on record has steps left.
    package var hasOpenChange: Bool {
        guard let wanted = (try? loadWanted()) ?? nil else { return false }
        if ((try? load()) ?? nil) != wanted || wanted.runtime == .ssh { return true }
        return ServerFolder.all(of: wanted, in: path).contains { server in
            ((try? server.fileSystem.exists(server.joiningPath)) ?? false)
                || ServerProcess(server).pid != nil && server.startedStage != wanted.tlsStage
        }
    }

    /// Deletes the desired spec, because the change is complete or was abandoned.
    package func forgetWanted() throws(StorageError) {
        if try POSIXFileSystem().exists(wantedPath) { try POSIXFileSystem().remove(wantedPath) }
    }

    private func load(_ file: String) throws -> EnsembleSpec? {
        guard let bytes = try AtomicFile.read(file, in: POSIXFileSystem()) else { return nil }
        let spec = EnsembleRecord.spec(String(decoding: bytes, as: UTF8.self), name: name)
        guard !spec.servers.isEmpty else {
            throw LauncherError(
                .wrong,
                "the launcher's record \(file) is damaged: it contains no server. Write it "
                    ++ "again with '\(run: .up, "SPEC")', or remove the ensemble: rm -r \(path)")
        }
        return spec
    }

    /// Returns the server of another ensemble that listens on a port.
    package func holder(of port: Int) -> PortHolder? {
        let home = EnsembleHome(path.split(separator: "/").dropLast().reduce("") { $0 + "/" + $1 })
        for other in home.names where other != name {
            let folder = home.folder(other)
            guard let spec = (try? folder.load(folder.recordPath)) ?? nil else { continue }
            for server in spec.servers where server.ports.all.contains(port) {
                let files = ServerFolder(server, of: spec, in: folder.path)
                guard ServerProcess(files).pid != nil else { continue }
                return PortHolder(server: server.id, of: other)
            }
        }
        return nil
    }

    /// Removes the ensemble with all its data.
    package func purge() throws(StorageError) {
        try FileTree.remove(path, in: POSIXFileSystem())
    }
}
