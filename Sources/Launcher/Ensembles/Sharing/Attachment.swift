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
    private let keys: [RecoveryKey]

    package init(in home: EnsembleHome, keys: [RecoveryKey]) {
        self.home = home
        self.keys = keys
    }

    /// Attaches from the folder of a backup, or from a copy of its record.
    package func attach(backup path: String) throws -> EnsembleFolder {
        let file = path.hasSuffix(".json") ? path : "\(path)/\(SealedRecord.fileName)"
        // A new ensemble may have taken the folder over. The key chooses among the records.
        let earlier = EarlierBackups.all(in: path).map { "\($0)/\(SealedRecord.fileName)" }
        let records = try ([file] + earlier).compactMap { try SealedRecord.text(in: $0) }
        guard !records.isEmpty else {
            throw LauncherError(
                .wrong,
                "\(file) is missing or damaged. To restore the data alone, start a new ensemble, stop "
                    ++ "it, and type: \(run: .restore, path)")
        }
        let folder = try install(records, from: path, login: nil)
        if file != path { try folder.store.update { $0.backups.moveToEnd(path) } }
        return folder
    }

    /// Attaches from any of these hosts; without a name, the key chooses among their ensembles.
    package func attach(
        hosts: [String], _ ssh: SSHSettings, name: String?
    ) throws -> EnsembleFolder {
        var (records, problems) = ([String](), [String]())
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
        _ records: [String], from place: String, login: [String]?
    ) throws -> EnsembleFolder {
        let key = keys.first { key in records.contains { SealedRecord.open($0, with: key) != nil } }
        let newest = records.compactMap { SealedRecord.open($0, with: key) }.max()
        guard let newest, let record = SealedRecord(newest.text),
            let content = record.open(with: key),
            SpecParser.isName(record.ensemble)
        else {
            throw LauncherError(
                .wrong,
                "this key does not open the record at \(place). It has a typing error, or belongs to another ensemble"
            )
        }
        let folder = home.folder(record.ensemble)
        try Adoption(folder).replaceState(by: content.files) { reading in
            // A backup can be older than the folder.
            let known = reading.state.spec == nil ? nil : reading.state.record
            let texts = try reading.texts { $0.recoveryKey = key }
            if let known = SealedRecord.open(known, with: key), newest < known { return texts }
            return texts.taking(content.files, of: newest.text, login: login ?? content.login)
        }
        try SharedRecord(folder).synchronize()
        return folder
    }
}
