// Removes a stopped ensemble: deletes its files, or sets the same files aside.

internal import AviaryRecords
import Configuration
import Messages
internal import ServerHosts
import Specs
internal import Storage

/// Files of an ensemble that are in one directory outside the launcher's folder.
struct OutsideFiles: Codable, Equatable, Sendable {
    let host: String
    let directory: String
    let names: [String]
    /// True for the ensemble's folder on another host, and false for `dataDir` and `dataLogDir`.
    let isHostFolder: Bool

    /// Returns the folder on the same disk in which a purge keeps the files.
    func aside(_ id: String) -> String {
        // `ServiceUser` accepts the second name in a data directory.
        isHostFolder
            ? "\(directory)/\(PurgedEnsemble.folderName)/\(id)" : "\(directory)/aviary-purged-\(id)"
    }
}

extension ManagedEnsemble {
    /// Removes the ensemble with all its data.
    ///
    /// - Returns: One line for everything that stays, with the reason.
    package func purge() throws -> [String] {
        let (outside, left) = try beginPurge()
        for files in outside {
            let fileSystem = try files.place(in: spec, of: folder).fileSystem
            for name in files.names {
                try FileTree.removeIfThere("\(files.directory)/\(name)", of: fileSystem)
            }
        }
        try folder.store.purge()
        return left
    }

    /// Removes the ensemble, and keeps its files aside; after an error they are in their places.
    package func purge(keeping terms: PurgedEnsemble.Terms) throws -> (
        kept: PurgedEnsemble, left: [String]
    ) {
        let (outside, left) = try beginPurge()
        // The purge must write its note, also on a full disk. The servers' messages are no data.
        for server in servers
        where (try? server.fileSystem.freeSpace(at: server.path)) ?? .max < 64 << 10 {
            try FileTree.removeIfThere(server.logPath, of: server.fileSystem)
        }
        // A data directory inside the ensemble's folder moves with that folder.
        let inside = (servers.first?.ensemblePath ?? folder.path) + "/"
        let moved = outside.filter { !$0.directory.hasPrefix(inside) }
        return (try PurgedEnsemble(settingAside: folder, spec, moved, terms), left)
    }

    private func beginPurge() throws -> (found: [OutsideFiles], left: [String]) {
        // A running server still needs its files.
        try requireStopped(servers)
        let (found, left) = try outsideFiles()
        // These notes only describe processes that have ended.
        for files in found where !files.isHostFolder {
            let fileSystem = try files.place(in: spec, of: folder).fileSystem
            for name in [BackupReport.noteName, ManagedEnsemble.heartbeatName] {
                try FileTree.removeIfThere("\(files.directory)/\(name)", of: fileSystem)
            }
        }
        return (found, left)
    }

    /// Returns what a purge takes, and one line for everything that it leaves.
    func outsideFiles() throws -> (found: [OutsideFiles], left: [String]) {
        var (found, left) = ([OutsideFiles](), [String]())
        for files in servers {
            let server = files.server
            for directory in Set([server.dataDir, server.dataLogDir].compactMap { $0 }).sorted()
            where try files.fileSystem.exists(directory) {
                if let own = try files.ownFiles(in: directory, of: state.identity) {
                    found.append(own)
                } else if try files.fileSystem.exists(directory + "/version-2") {
                    left.append(
                        "\(directory) of server \(server.id) stays: nothing in it proves that it "
                            + "belongs to this ensemble")
                }
            }
        }
        for files in servers where files.host.isRemote {
            let whole = OutsideFiles(
                host: files.server.host, directory: (spec.ssh ?? SSHSettings()).directory,
                names: [folder.name], isHostFolder: true)
            if !found.contains(whole) { found.append(whole) }
        }
        let hosts = Set(spec.servers.map(\.host))
        for former in state.former where spec.runtime == .ssh && !hosts.contains(former.host) {
            let path = ServerFolder(former, of: spec, in: folder.path).ensemblePath
            left.append(
                "The former host \(former.host) may still have data of server \(former.id) in \(path)"
            )
        }
        return (found, left)
    }
}

extension OutsideFiles {
    /// Returns the host that has the files.
    func place(in spec: EnsembleSpec, of folder: EnsembleFolder) throws -> any ServerHost {
        guard let server = spec.servers.first(where: { $0.host == host }) else {
            throw LauncherError(.wrong, "\(host) is no host of \(folder.name)")
        }
        return Hosts.host(of: server, in: spec, folder: folder.path)
    }
}

extension ServerFolder {
    /// Returns the server's files in a directory that the spec names; nil if the data is not its own.
    fileprivate func ownFiles(in directory: String, of ensemble: String?) throws -> OutsideFiles? {
        guard ensemble != nil, let owner = try DataIdentity.read(in: directory, of: fileSystem),
            owner.ensemble == ensemble, owner.server.number == server.id
        else { return nil }
        let all = try fileSystem.list(directory)
        // The data of former servers in this place.
        let former = all.filter { $0.wholeMatch(of: /removed-\d+-[0-9a-f]+/) != nil }
        // The identity leaves last, so that a second attempt still knows the owner.
        let own =
            ["version-2", "myid", "initialize", SecretFile.storedName] + ClientRecordFile.names + [
                DataIdentity.fileName
            ]
        return OutsideFiles(
            host: server.host, directory: directory, names: former + own.filter(all.contains),
            isHostFolder: false)
    }
}
