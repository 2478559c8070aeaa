import AviaryRecords
import Configuration
import Messages
import ServerHosts
package import Specs
import Storage
import SystemCalls

/// Gives this machine the folder of an ensemble that another machine has started.
package struct Attachment {
    private let home: EnsembleHome
    private let key: RecoveryKey

    package init(in home: EnsembleHome, key: RecoveryKey) { (self.home, self.key) = (home, key) }

    /// Attaches from the folder of a backup, or from a copy of its record.
    package func attach(backup path: String) throws -> EnsembleFolder {
        let file = path.hasSuffix(".json") ? path : "\(path)/\(EnsembleFolder.sealedName)"
        guard let record = try SealedRecord.read(LauncherFile.text(file), from: path) else {
            throw LauncherError(
                .wrong,
                "\(file) is missing or damaged. To restore the data alone, start a new ensemble, stop "
                    ++ "it, and type: \(run: .restore, path)")
        }
        let folder = try install([record], from: path, login: nil)
        if file != path { try folder.noteBackup(in: path) }
        return folder
    }

    /// Attaches from any of these hosts; without a name, the key chooses among their ensembles.
    package func attach(
        hosts: [String], _ ssh: SSHSettings, name: String?
    ) throws -> EnsembleFolder {
        var (records, problems) = ([SealedRecord](), [String]())
        for host in hosts {
            let remote = SSHHost(host, ssh)
            let names = (try? remote.fileSystem.list(ssh.directory)) ?? []
            for each in names where name == nil || name == each {
                let place = RecordHost(
                    name: host, remote: remote, home: "\(ssh.directory)/\(each)", votes: 0)
                if let record = try place.read() { records.append(record) }
            }
            if let problem = remote.problem { problems.append(problem) }
        }
        guard problems.count < hosts.count else {
            throw LauncherError(.unreachable, problems.joined(separator: "\n  "))
        }
        let place = hosts.joined(separator: ", ")
        guard !records.isEmpty else {
            throw LauncherError(
                .wrong,
                "there is no record in \(ssh.directory) of \(place). Name the spec, another host, "
                    + "or the folder of a backup")
        }
        var spec = EnsembleSpec(name: "", runtime: .ssh, config: [], servers: [])
        spec.ssh = ssh
        return try install(
            records, from: place, login: EnsembleRecord.login(in: EnsembleRecord.text(of: spec)))
    }

    private func install(
        _ records: [SealedRecord], from place: String, login: [String]?
    ) throws -> EnsembleFolder {
        let own = records.filter { $0.open(with: key) != nil }
        guard let record = own.max(by: SealedRecord.isOlder), let content = record.open(with: key),
            SpecParser.isName(record.ensemble)
        else {
            throw LauncherError(
                .wrong,
                "this key does not open the record at \(place). Is it that of another ensemble?")
        }
        let folder = home.folder(record.ensemble)
        let cached = try SealedRecord.read(LauncherFile.text(folder.sealedPath), from: folder.path)
        // A backup can be older than the folder.
        let known = (try? folder.load()) == nil ? nil : cached
        if let known, known.open(with: key) != nil, SealedRecord.isOlder(record, known) {
            try LauncherFile.write(key.text, to: folder.recoveryKeyPath)
        } else {
            try folder.replaceFiles(by: content.files, login: login ?? content.login) {
                try LauncherFile.write(JSONFile.text(record), to: folder.sealedPath)
                try LauncherFile.write(key.text, to: folder.recoveryKeyPath)
            }
        }
        try folder.synchronize()
        return folder
    }
}

extension EnsembleFolder {
    /// Makes these files the folder's, unless it belongs to another ensemble of this name.
    func replaceFiles(by files: RecordFiles, login: [String], then finish: () throws -> Void) throws
    {
        let known = ((files["identity"] ?? "") + (files["identity.former"] ?? "")).split(
            separator: "\n")
        guard isGone || known.contains(Substring(identity ?? "")) else {
            throw LauncherError(
                "this machine has another ensemble with the name \(name), in \(path). Move that "
                    + "folder away, or add --dir DIR")
        }
        try makeDirectory()
        let lock = try FolderLock(self, for: "attach", file: "record.lock")
        // After an interruption, the hosts' record then replaces all files.
        try? Files.removeFile(sealedPath)
        var old = try readFiles()
        // The login in them changes.
        for name in RecordFiles.specs where old[name] != nil { old[name] = "" }
        try write(files, over: old, login: login)
        try finish()
        lock.isHeldUntilHere()
    }
}
