// The folder as a cache of the record.

import ServerHosts
import Storage

extension EnsembleFolder {
    /// The name of the sealed record, in the folder, on the hosts and in a backup.
    package static let sealedName = "record.json"

    var sealedPath: String { "\(path)/\(Self.sealedName)" }
    /// The file that the operator must save once.
    package var recoveryKeyPath: String { path + "/recovery-key" }
    var recoveryKey: RecoveryKey? { (try? text(of: "recovery-key")).flatMap { RecoveryKey($0) } }

    /// How this machine logs in to the hosts.
    package var login: [String] { EnsembleRecord.login(in: (try? text(of: "launcher")) ?? "") }

    func text(of name: String) throws -> String? { try LauncherFile.text("\(path)/\(name)") }

    func readFiles() throws -> RecordFiles {
        let fileSystem = POSIXFileSystem()
        var files = RecordFiles()
        for name in try RecordFiles.names + fileSystem.list(path).filter(RecordFiles.isHold) {
            // Only the names in this folder count: they keep ids from being used again.
            files[name] =
                name == "removed"
                ? (try? fileSystem.list("\(path)/\(name)"))?.sorted().joined(separator: "\n")
                : try text(of: name)
        }
        for name in RecordFiles.specs {
            files[name] = files[name].map { EnsembleRecord.text($0, login: []) }
        }
        return files
    }

    /// Changes the files from `old` to `new`; a record cannot name any other file.
    func write(_ new: RecordFiles, over old: RecordFiles, login: [String]) throws {
        let fileSystem = POSIXFileSystem()
        let holds = Set(new.keys).union(old.keys).filter(RecordFiles.isHold)
        for name in holds + RecordFiles.names where new[name] != old[name] {
            let file = "\(path)/\(name)"
            if name == "removed" {
                for each in (new[name] ?? "").split(separator: "\n") where !each.contains("/") {
                    try fileSystem.makeDirectory("\(file)/\(each)")
                }
            } else if let text = new[name] {
                if name.hasPrefix("tls/") {
                    try LauncherFile.makeDirectory(path + "/tls", in: fileSystem)
                }
                let isSpec = RecordFiles.specs.contains(name)
                try LauncherFile.write(
                    isSpec ? EnsembleRecord.text(text, login: login) : text, to: file)
            } else {
                try fileSystem.remove(file)
            }
        }
    }

    /// Gives the folder of a backup the present record.
    package func copyRecord(into backup: String) throws {
        let file = "\(backup)/\(Self.sealedName)"
        guard let own = try LauncherFile.text(sealedPath), try LauncherFile.text(file) != own else {
            return
        }
        if let old = try SealedRecord.read(LauncherFile.text(file), from: backup),
            let new = try SealedRecord.read(own, from: path),
            old.open(with: recoveryKey) == nil || SealedRecord.isOlder(new, old)
        {
            // It can have the only copy of a CA.
            try POSIXFileSystem().rename(file, to: "\(backup)/\(old.time)-\(Self.sealedName)")
        }
        try LauncherFile.write(own, to: file)
    }
}
