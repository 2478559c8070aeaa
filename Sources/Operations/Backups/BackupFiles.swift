package import AviaryRecords
internal import DataHistory
import Formats
import Messages
internal import ServerHosts
package import Storage
internal import SystemCalls

/// The files that a backup writes: the parts of the history, and what its observer starts from.
///
/// Only one process can have the folder.
package struct BackupFiles: Sendable {
    /// The absolute path of the folder.
    package let path: String
    let parts: BackupParts
    private let fileSystem = POSIXFileSystem()
    private let lock: DirectoryLock
    /// What tells this machine from others; nil if nothing does.
    private let machine: String?

    /// Prepares the folder at a path: a new one, or that of an earlier backup.
    package init(at path: String) throws {
        try self.init(at: path, on: LauncherFile.firstLine("/etc/machine-id"))
    }

    /// Does the same on a certain machine.
    init(at path: String, on machine: String?) throws {
        self.path = path
        self.machine = machine
        parts = BackupParts(path: path)
        try LauncherFile.makeDirectory(path, in: fileSystem)
        lock = try BackupFiles.lock(path)
        if let obstacle = BackupFiles.obstacle(at: path) {
            let isOfServer = FileStatus(path + "/version-2") != nil
            let other = isOfServer ? "another folder, on another disk" : "an empty folder"
            throw LauncherError(.misused, "\(obstacle). Choose \(other)")
        }
        try fileSystem.makePrivateDirectory(observer)
    }

    /// Locks the folder of a backup.
    static func lock(_ path: String) throws -> DirectoryLock {
        do throws(StorageError) {
            return try DirectoryLock(path: path, refusal: "is in use", advice: "")
        } catch {
            guard error.code != .notFound else {
                throw LauncherError(.misused, "\(path) is a file. Choose a folder for the backup")
            }
            guard error.code == .refused else { throw error }
            throw LauncherError(
                "another backup writes into \(path). To see how far it is: "
                    ++ "\(run: .backup, "--status", ShellWord.quoted(path)). Or choose another folder"
            )
        }
    }

    /// Returns why a path cannot be the folder of a backup; it changes nothing.
    ///
    /// Files of the user can have names that the backup needs. It would overwrite them, or delete them
    /// some day.
    package static func obstacle(at path: String) -> String? {
        let (fileSystem, parts) = (POSIXFileSystem(), BackupParts(path: path))
        guard let status = FileStatus(path) else { return nil }
        guard status.kind == .directory else { return "\(path) is a file" }
        if FileStatus(path + "/version-2") != nil {
            return "\(path) is the data directory of a server"
        }
        guard FileStatus(parts.observer + "/id") == nil,
            (try? BackupFolder.numbers(in: path, of: fileSystem))?.isEmpty == true
        else { return nil }
        var names = ((try? fileSystem.list(path)) ?? []).filter {
            $0 == "status.json" || $0.hasPrefix("history-")
        }
        if FileStatus(parts.configurationPath) != nil { names.append("observer/zoo.cfg") }
        return names.first.map { "\(path) has a \($0) that belongs to no backup" }
    }

    private var observer: String { parts.observer }
    private var configurationPath: String { parts.configurationPath }
    /// The file that says how far the backup is.
    package var statusPath: String { BackupStatus.path(in: path) }

    // MARK: The observer

    /// Writes the files from which the observer starts; returns whether they have changed.
    package func write(_ ensemble: ObservedEnsemble) throws -> Bool {
        try check(ensemble)
        try leaveOriginal()
        try leaveTakenID(in: ensemble)
        var random = SeededGenerator(seed: .random(in: .min ... .max))
        let idFile = observer + "/id"
        let known = LauncherFile.firstLine(idFile).flatMap { Int64($0) }
        let id = known.map { ServerID($0) } ?? ensemble.freeID(using: &random)
        if known == nil { try LauncherFile.write("\(id)\n", to: idFile) }
        let data = try part
        let members = observer + "/members"
        var hasChanged = false
        for (text, file) in [
            (ensemble.memberList(with: id), members),
            (ensemble.configuration(data: data, membersIn: members), configurationPath),
            ("\(id)\n", data + "/myid"),
        ] {
            let old = try AtomicFile.read(file, in: fileSystem)
            guard old != Array(text.utf8) else { continue }
            // Some keys are passwords.
            try LauncherFile.write(text, to: file)
            hasChanged = true
        }
        return hasChanged
    }

    /// Forgets the observer's id if a new member has the same lowest byte: it could not start with both.
    private func leaveTakenID(in ensemble: ObservedEnsemble) throws(StorageError) {
        let idFile = observer + "/id"
        guard let id = LauncherFile.firstLine(idFile).flatMap({ Int64($0) }),
            ensemble.members.members.contains(where: { $0.id.lowestByte == ServerID(id).lowestByte }
            )
        else { return }
        // The id goes last, so the next call completes an interrupted one.
        let files = try [part].map(DataIdentity.path) + [idFile]
        for file in files where try fileSystem.exists(file) { try fileSystem.remove(file) }
    }

    /// Lets a copied backup have an observer of its own.
    ///
    /// If the original still exists, it can run, too. Two observers with one id would disconnect each
    /// other, and a server refuses data that belongs to another one. Of an original on another machine
    /// nothing is known, so it counts as existing.
    private func leaveOriginal() throws(StorageError) {
        let machineFile = observer + "/machine"
        let former = LauncherFile.firstLine(machineFile)
        let isElsewhere = machine != nil && former != nil && machine != former
        let copies = try BackupFolder(path, in: fileSystem).parts.map(\.path).filter { part in
            isElsewhere
                || (try? IdentityCheck.Place(lookingAt: part, in: fileSystem))?.originalExists
                    == true
        }
        if isElsewhere || !copies.isEmpty {
            // After an interruption, the other files still tell that this is a copy.
            let files = [observer + "/id"] + copies.map(DataIdentity.path)
            for file in files where try fileSystem.exists(file) { try fileSystem.remove(file) }
        }
        guard let machine, machine != former else { return }
        try LauncherFile.write(machine + "\n", to: machineFile)
    }

    /// Refuses the folder of another ensemble: the two histories have nothing in common.
    ///
    /// A recovered ensemble has a new identity, and its history continues in a new part.
    private func check(_ ensemble: ObservedEnsemble) throws {
        guard let identity = ensemble.identity else { return }
        let file = observer + "/ensemble"
        guard let known = try LauncherFile.text(file)?.split(separator: "\n").first.map(String.init)
        else {
            return try LauncherFile.write(identity + "\n", to: file)
        }
        if known == identity { return }
        guard ensemble.formerIdentities.contains(known) else {
            throw LauncherError(
                .misused,
                "\(path) is the backup of another ensemble, \(known). Choose another folder for "
                    + "\(ensemble.name)")
        }
        _ = try nextPart()
        try LauncherFile.write(identity + "\n", to: file)
    }

    // MARK: The parts of the history

    /// The data directory of the newest part.
    package var part: String {
        get throws(StorageError) { try parts.newest }
    }

    /// Makes the data directory of the next part; the newest one again if it has no history yet.
    package func nextPart() throws(StorageError) -> DataDirectories { try parts.next() }

    /// Records the first moment that the newest part holds, once.
    package func begin(at time: Int64, _ zxid: Zxid) throws(StorageError) {
        let file = BackupFolder.sinceFile(of: try part)
        guard try !fileSystem.exists(file) else { return }
        let text = BackupFolder.Beginning(time: time, zxid: zxid).text
        try AtomicFile.write(Array(text.utf8), to: file, in: fileSystem)
    }

    /// Returns the first moment that can be restored, in milliseconds since 1970; nil if there is
    /// none.
    package func earliest() throws(StorageError) -> Int64? {
        for part in try BackupFolder(path, in: fileSystem).parts {
            guard let first = part.place.snapshots.first, let since = part.since else { continue }
            // The snapshot with which the part began may be damaged, or older than the user wants.
            // Nothing leads to the moments before the next one, although their log can still be there.
            guard first.zxid > since.zxid else { return since.time }
            return FileChange.nanoseconds(first.path).map { $0 / 1_000_000 }
        }
        return nil
    }

    /// Returns all parts, with the times at which their snapshots were complete.
    ///
    /// `checked` tells the newest snapshot of a part that was read back.
    package func list(checked: (String) -> Zxid) throws(StorageError) -> [KeepRule.Part] {
        try BackupFolder(path, in: fileSystem).parts.map { part in
            KeepRule.Part(
                path: part.path,
                snapshots: part.place.snapshots.map { file in
                    (file, (FileChange.nanoseconds(file.path) ?? .max) / 1_000_000)
                }, logs: part.place.logs, checked: checked(part.path))
        }
    }

    /// Deletes files and whole parts.
    package func remove(_ paths: [String]) throws(StorageError) {
        for path in paths {
            try FileTree.remove(path, in: fileSystem)
            if let sums = BlockSums.path(of: path), try fileSystem.exists(sums) {
                try fileSystem.remove(sums)
            }
        }
    }
}
