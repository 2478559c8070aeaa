// Restores the data of all servers, also after an interruption.

import Messages
internal import ServerHosts
internal import Specs
package import Storage

extension EnsembleFolder {
    fileprivate var restorePath: String { path + "/restoring" }

    private var copiesPath: String { path + "/copies" }

    /// Notes that new histories are written beside those of the servers.
    ///
    /// If that is interrupted, the next start deletes them: they take as much room as the data.
    package func noteCopies() throws(StorageError) { try LauncherFile.write("", to: copiesPath) }

    /// Notes that no new history is beside that of a server any more.
    package func forgetCopies() throws(StorageError) {
        if hasCopies { try POSIXFileSystem().remove(copiesPath) }
    }

    fileprivate var hasCopies: Bool { (try? POSIXFileSystem().exists(copiesPath)) ?? false }

    /// Whether a restore was interrupted after it had begun to replace the data of the servers.
    package var hasOpenRestore: Bool { (try? POSIXFileSystem().exists(restorePath)) ?? true }
}

extension ManagedEnsemble {
    private func historySwitch(_ chosen: [ServerFolder]) -> HistorySwitch {
        HistorySwitch(
            places: chosen.map { files in
                let logs = files.server.dataLogDir ?? files.dataDirectory
                return HistorySwitch.Place(
                    server: files.server.id,
                    directories: [files.dataDirectory]
                        + (logs == files.dataDirectory ? [] : [logs]),
                    fileSystem: files.fileSystem)
            }, markPath: folder.restorePath, launcherFiles: POSIXFileSystem())
    }

    /// Gives all servers the history that `write` writes.
    ///
    /// Call it while all servers are stopped, and no other command can start them. The former history
    /// of each server stays in its data directory as `name`.
    package func restore(
        keepingFormerAs name: String,
        _ write: (DataDirectories, any FileSystem) throws -> Void
    ) throws {
        let whole = historySwitch(servers)
        try folder.noteCopies()
        try whole.prepare(write)
        try whole.begin(keepingFormerAs: name)
        try whole.complete()
        try whole.end()
        try folder.forgetCopies()
    }

    /// Makes sure that no server starts with a history that the others have left.
    func settleHistory() throws {
        try folder.requireRecovered()
        try completeRestore()
        if folder.hasCopies, !folder.hasOpenRestore { try removeCopies() }
    }

    /// Deletes what an interrupted restore or recovery has written before it replaced any data.
    private func removeCopies() throws {
        RemoteSite.connect(servers)
        let reachable = servers.filter { $0.site.problem == nil }
        for files in reachable {
            for directory in [files.dataDirectory, files.server.dataLogDir ?? files.dataDirectory] {
                for name in ["restoring", "recovering"] {
                    try FileTree.removeIfThere("\(directory)/\(name)", of: files.fileSystem)
                }
            }
        }
        // A recovery also prepares servers that are no members yet.
        for name in try POSIXFileSystem().list(folder.path) where Int(name) != nil {
            try FileTree.removeIfThere(
                "\(folder.path)/\(name)/data/recovering", of: POSIXFileSystem())
        }
        if reachable.count == servers.count { try folder.forgetCopies() }
    }

    /// Completes an interrupted restore, so that no server starts with the former data.
    ///
    /// Does nothing if there is none. Servers on hosts that cannot be reached get their data before
    /// their own start.
    package func completeRestore() throws {
        guard folder.hasOpenRestore else { return }
        RemoteSite.connect(servers)
        let reachable = servers.filter { $0.site.problem == nil }
        let left = historySwitch(reachable)
        let waiting = try left.waiting
        for files in reachable
        where waiting.contains(files.server.id) && ServerProcess(files).pid != nil {
            throw LauncherError(
                "server \(files.server.id) runs with the data from before an interrupted restore. "
                    + "Stop it first: aviary down --ensemble \(folder.name)")
        }
        try left.complete()
        if reachable.count == servers.count { try left.end() }
    }

    /// Forgets an interrupted restore, because all servers have got other data since then.
    package func forgetRestore() throws {
        if folder.hasOpenRestore { try historySwitch(servers).end() }
    }
}
