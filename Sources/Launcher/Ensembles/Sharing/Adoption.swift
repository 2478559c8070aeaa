// What a machine without the folder and without the key can learn from the hosts of a spec.

import AviaryJute
import AviaryRecords
import Configuration
import Messages
import ServerHosts
package import Specs
import Storage
import SystemCalls

extension EnsembleFolder {
    /// Returns the servers that have files on the hosts of a spec, whatever ids the spec has.
    private func existingServers(on spec: EnsembleSpec) -> [ServerFolder] {
        let named = ServerFolder.all(of: spec, in: path)
        named.connect()
        return named.flatMap { files in
            let ids = ((try? files.fileSystem.list(files.ensemblePath)) ?? []).compactMap {
                Int($0)
            }
            return ids.map { id in
                var server = files.server
                server.id = id
                return ServerFolder(server, of: spec, in: path)
            }
        }.filter { $0.members != nil }
    }

    /// Refuses to begin a new ensemble on hosts that have one of this name.
    package func claimHosts(of spec: EnsembleSpec, file: String) throws {
        guard spec.runtime == .ssh else { return }
        if let found = existingServers(on: spec).first {
            throw LauncherError(
                "\(name) exists already: \(found.server.host) has \(found.path). Nothing was changed. "
                    ++ "To operate it from this machine: \(run: .attach, file, "--key", "FILE"). "
                    ++ "If the key is lost, use --without-key. If those files are only left over, move them away"
            )
        }
        forgetRecords(on: spec)
    }

    private func forgetRecords(on spec: EnsembleSpec) {
        for host in RecordHost.all(of: spec, in: self) {
            // The key may turn up again.
            try? host.remote.fileSystem.rename(
                host.path(Self.sealedName), to: host.path("former-" + Self.sealedName))
        }
    }

    /// Takes the identity and the members from the hosts, and all other settings from the spec.
    ///
    /// The folder then has no password, no CA and no key. No server changes.
    package func adopt(_ spec: EnsembleSpec) throws {
        // With the key, this folder may only be behind.
        share()
        let hosts = RecordHost.all(of: spec, in: self)
        let newest = existingServers(on: spec).max {
            $0.members?.version ?? 0 < $1.members?.version ?? 0
        }
        guard hosts.areEnough, let newest, let members = newest.members?.members,
            let identity = newest.configuredIdentity
        else {
            let text = "too few hosts of the spec answer and have a server of \(name)"
            throw LauncherError(
                .unreachable,
                ([text] + hosts.compactMap(\.remote.problem)).joined(separator: "\n  "))
        }
        let records = try hosts.compactMap { try $0.read() }
        try requireNoOwner(of: records, on: hosts)
        var files = records.max(by: SealedRecord.isOlder)?.plain.withoutSecrets ?? [:]
        let found = members.map { "{id: \($0.id), host: \($0.quorum.host)}" }
        guard Set(found) == Set(spec.servers.map { "{id: \($0.id), host: \($0.host)}" }) else {
            throw LauncherError(
                .wrong,
                "the members of \(name) are \(found.joined(separator: ", ")). Write exactly these "
                    + "into the spec, and type the same again")
        }
        var spec = spec
        spec.serviceUser = newest.hasStartedAsServiceUser ? true : nil
        for (place, server) in ServerFolder.all(of: spec, in: path).enumerated() {
            spec.servers[place] = server.asConfigured(
                members.first { $0.id.number == server.server.id })
        }
        let text = EnsembleRecord.text(of: spec)
        (files["identity"], files["begun"], files["launcher"]) = (identity + "\n", "", text)
        try replaceFiles(by: files, login: EnsembleRecord.login(in: text)) {
            // Older backups need it.
            try? Files.move(recoveryKeyPath, to: recoveryKeyPath + ".former")
            forgetRecords(on: spec)
        }
    }

    private func requireNoOwner(of records: [SealedRecord], on hosts: [RecordHost]) throws {
        guard !records.contains(where: { $0.open(with: recoveryKey) != nil }) else {
            // The key is of no use if the record has missed the servers' CA.
            if (try? requireAuthorityOfHosts()) == nil, supervisorElsewhere == nil,
                HostLock.holder(of: "change.lock", on: hosts) == nil
            {
                return
            }
            throw LauncherError(.misused, "this machine has the key of \(name): \(recoveryKeyPath)")
        }
        for file in ["change.lock", Self.supervisorLockName] {
            guard let holder = HostLock.holder(of: file, on: hosts) else { continue }
            throw LauncherError(
                "\(holder.name) operates \(name), so that machine has the file recovery-key. Use it "
                    + "with --key")
        }
    }
}

extension ServerFolder {
    private var configured: PropertiesFile {
        PropertiesFile((try? LauncherFile.text(configurationPath, in: fileSystem)) ?? "")
    }

    /// The ensemble that the server's zoo.cfg names.
    var configuredIdentity: String? { configured["aviary.ensemble"]?.value }

    /// Returns the server with the directories and the ports that it really has.
    fileprivate func asConfigured(_ member: Member?) -> ServerSpec {
        var server = server
        let file = configured
        if let directory = file["dataDir"]?.value {
            server.dataDir = directory == path + "/data" ? nil : directory
            server.dataLogDir = file["dataLogDir"]?.value
        }
        guard let member else { return server }
        server.isObserver = member.role == .observer
        server.ports.quorum = Int(member.quorum.port)
        server.ports.election = Int(member.election.port)
        if let client = member.client { server.ports.client = Int(client.port) }
        return server
    }
}
