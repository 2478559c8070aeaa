internal import Configuration
package import Ensembles
internal import Messages
internal import ServerHosts
internal import SpecImport
package import Specs
internal import Storage
internal import SystemCalls

/// The ensemble that a backup copies.
package struct BackupSource: Sendable {
    /// An ensemble that has a spec.
    package enum Known {
        case managed(ManagedEnsemble)
        case external(EnsembleSpec)
    }

    /// The addresses of all servers.
    let server: String?
    /// The zoo.cfg of a server.
    let config: String?
    /// A file with `user:password`.
    let credential: String?
    /// The file with the secret of the servers.
    package var secret: String?
    private let home: EnsembleHome
    /// Finds the ensemble anew, if neither `server` nor `config` names it.
    let own: @Sendable () throws -> Known

    package init(
        server: String?, config: String?, credential: String?, in home: EnsembleHome,
        own: @escaping @Sendable () throws -> Known
    ) {
        (self.server, self.config, self.credential) = (server, config, credential)
        (self.home, self.own) = (home, own)
    }

    /// The secret file beside the zoo.cfg; nil while there is none.
    var besideSecret: String? {
        config.map(SecretFile.path).flatMap { FileStatus($0) == nil ? nil : $0 }
    }

    /// Returns the members of the ensemble at this time.
    func find() async throws -> ObservedEnsemble {
        var found = try await findMembers()
        if let file = secret ?? (found.hasSecretFile ? nil : besideSecret) {
            found.settings.append(ConfigEntry(key: SecretFile.key, value: Files.absolute(file)))
        }
        return found
    }

    private func findMembers() async throws -> ObservedEnsemble {
        if let config, server == nil { return try BackupSource.ensemble(of: config) }
        if let server {
            let existing = ExistingServers(
                sources: [server], credential: credential, areAddresses: true)
            if let alone = try existing.standalone() {
                throw LauncherError(
                    "the server at \(alone.text) is standalone, and no observer can follow it. Copy "
                        + "its data directory instead: cp -a")
            }
            var found = try BackupSource.ensemble(
                try await existing.imported(as: "backup").spec, server)
            // A server does not tell its clients how the servers know each other.
            if let config {
                let entries = PropertiesFile(try BackupSource.text(config)).entries
                found.settings = entries.map { ConfigEntry(key: $0.key, value: $0.value) }
                return found
            }
            found.advice =
                "If the servers have TLS or passwords for each other, name the zoo.cfg of one: --config. "
                + "If they have a secret, name its file: --secret"
            return found
        }
        let found: ManagedEnsemble
        switch try own() {
        case .managed(let own): found = own
        case .external(let spec): return try BackupSource.ensemble(spec, spec.name)
        }
        let name = found.folder.name
        var spec = found.spec
        let keys = spec.config + (spec.servers.first?.config ?? [])
        let tls = spec.tls?.keys(folder: found.folder.backupTLSPath, config: keys) ?? []
        let hasSecret = found.state.secret != nil && !found.hasOwnSecretFile
        let secret =
            hasSecret ? [ConfigEntry(key: SecretFile.key, value: found.folder.secretPath)] : []
        spec.config = found.state.given(of: spec) + tls + secret + spec.config
        var ensemble = try BackupSource.ensemble(spec, name)
        ensemble.formerIdentities = found.state.formerIdentities
        if spec.runtime == .docker, let server = found.servers.first {
            try ensemble.run(beside: server)
            // A renewal replaces the files, and a container sees that only in a mounted folder.
            let folders = [
                (found.folder.backupTLSPath, spec.hasOwnCA),
                (AtomicFile.parent(of: found.folder.secretPath), hasSecret),
            ]
            for (folder, isUsed) in folders {
                ensemble.container?.files.removeAll { $0.hasPrefix(folder + "/") }
                if isUsed { ensemble.container?.files.append(folder) }
            }
        }
        return ensemble
    }

    /// The name of the ensemble; nil if aviary does not start its servers.
    var managedName: String? { managedFolder?.name }

    var managedFolder: EnsembleFolder? {
        guard config == nil, server == nil, case .managed(let found)? = try? own() else {
            return nil
        }
        return found.folder
    }

    /// Removes the network of a stopped ensemble: `aviary down` could not while the backup used it.
    func tidy(_ container: NetworkContainer) {
        guard case .managed(var found)? = try? own() else { return container.removeNetwork() }
        // No server starts meanwhile.
        try? found.exclusively(for: "backup") { found in
            if found.isStopped { container.removeNetwork() }
        }
    }

    /// Lets the doctor know of a backup.
    func remember(_ folder: String) throws {
        // A service or a pod may have no home, and then only the doctor misses this.
        guard let own = managedFolder else { return (try? home.noteBackup(in: folder)) ?? () }
        try own.store.update { $0.backups.moveToEnd(folder) }
    }

    private static func ensemble(_ spec: EnsembleSpec, _ name: String) throws -> ObservedEnsemble {
        // Servers may have keys and certificates of their own. Those of one of them will do.
        let own = spec.servers.first?.config ?? []
        return ObservedEnsemble(
            name: name, members: try spec.membership(),
            settings: spec.config
                + own.filter { entry in
                    !spec.config.contains { $0.key == entry.key }
                })
    }

    static func text(_ path: String) throws -> String {
        guard let bytes = try NamedFile.read(path) else {
            throw LauncherError(.wrong, "\(path): there is no such file")
        }
        return FileText.decode(bytes)
    }

    private static func ensemble(of path: String) throws -> ObservedEnsemble {
        let parsed = ServerConfiguration.parse(try text(path), file: path).configuration
        var members = parsed.membership
        if let file = parsed.dynamicConfigFile {
            let content = try text(file)
            do throws(ConfigurationProblem) {
                members = try DynamicFile.parse(content, file: file)
            } catch { throw LauncherError(.wrong, String(describing: error)) }
        }
        guard !members.members.isEmpty else {
            throw LauncherError(
                .wrong,
                "\(path) belongs to a server that stands alone, and no observer can follow it. Copy "
                    + "its data directory instead: cp -a")
        }
        // A server may know itself by a wildcard. Its file is on its own host.
        for index in members.members.indices where members.members[index].quorum.isWildcard {
            members.members[index].quorum.host = "127.0.0.1"
            members.members[index].election.host = "127.0.0.1"
        }
        members.version = 0
        return ObservedEnsemble(
            name: path, members: members,
            settings: parsed.entries.map { ConfigEntry(key: $0.key, value: $0.value) })
    }
}
