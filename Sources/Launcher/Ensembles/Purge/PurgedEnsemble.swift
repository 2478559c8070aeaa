import AviaryRecords
package import Messages
import ServerHosts
import Specs
import Storage
import SystemCalls

/// The files of an ensemble that `down --purge` has set aside, until they come back or expire.
///
/// `$AVIARY_HOME/.purged/ID` has the launcher's folder, and a note that lists all other files. Those stay
/// on their disks. The note is written first, and the launcher's folder moves last, in both directions.
/// So that folder is in its usual place exactly if the ensemble exists.
package struct PurgedEnsemble: Sendable {
    /// What the purge knows beyond the files.
    package struct Terms: Codable, Equatable, Sendable {
        /// The time of the purge, in milliseconds since 1970.
        package let purgedMs: Int64
        /// From this time on, Aviary deletes the files; nil if only the operator does.
        package internal(set) var expiresMs: Int64?
        package let wasRunning: Bool
        /// Whether systemd started the supervisor.
        package let hadService: Bool

        package init(at now: Int64, expires: Bool, wasRunning: Bool, hadService: Bool) {
            (purgedMs, expiresMs) = (now, expires ? now + PurgedEnsemble.days * dayMs : nil)
            (self.wasRunning, self.hadService) = (wasRunning, hadService)
        }
    }

    /// The content of `purge.json`.
    struct Note: Codable, Sendable {
        var version = 1
        let ensemble: String
        /// The spec, which says how to reach the hosts.
        let spec: String
        let outside: [OutsideFiles]
        var terms: Terms
        /// False after a part of the files was deleted, or has come back without the rest.
        var isWhole = true
    }

    /// For how long a purge can be undone.
    package static let days: Int64 = 7
    // This name is free: names of ensembles never begin with a dot.
    static let folderName = ".purged"

    /// The name of the ensemble, and the time of the purge.
    package let id: String
    let home: String
    var note: Note

    package var terms: Terms { note.terms }
    package var canBeUndone: Bool { note.isWhole }
    /// The place of the ensemble while it exists.
    package var folder: EnsembleFolder { EnsembleFolder(note.ensemble, home: home) }
    var path: String { "\(home)/\(Self.folderName)/\(id)" }
    var spec: EnsembleSpec { EnsembleRecord.spec(note.spec, name: note.ensemble) }

    /// The folders with the files; those on other hosts begin with `HOST:`.
    package var folders: [String] { [path] + note.outside.map(shownFolder) }

    func shownFolder(_ files: OutsideFiles) -> String { shown(files.aside(id), of: files) }

    func shown(_ path: String, of files: OutsideFiles) -> String {
        spec.runtime == .ssh ? "\(files.host):\(path)" : path
    }

    /// Whether the launcher's folder is here.
    var hasFolder: Bool { FileStatus("\(path)/\(note.ensemble)", followingLink: false) != nil }

    init(_ id: String, _ note: Note, in home: String) {
        (self.id, self.note, self.home) = (id, note, home)
    }

    /// Returns all in a home, the oldest first; it skips notes that it cannot read, so their files stay.
    package static func all(in home: String) -> [PurgedEnsemble] {
        ((try? POSIXFileSystem().list("\(home)/\(folderName)")) ?? [])
            .compactMap { PurgedEnsemble($0, in: home) }
            .sorted { ($0.terms.purgedMs, $0.id) < ($1.terms.purgedMs, $1.id) }
    }

    private init?(_ id: String, in home: String) {
        let text = try? LauncherFile.text("\(home)/\(Self.folderName)/\(id)/purge.json")
        guard let note: Note = JSONFile.value(text), note.version == 1,
            SpecParser.isName(note.ensemble)
        else { return nil }
        (self.id, self.home, self.note) = (id, home, note)
    }

    /// Moves the files of a stopped ensemble aside.
    init(
        settingAside folder: EnsembleFolder, _ spec: EnsembleSpec, _ outside: [OutsideFiles],
        _ terms: Terms
    ) throws {
        let (date, clock) = CalendarDate.parts(milliseconds: terms.purgedMs)
        let parent = "\(folder.home)/\(Self.folderName)"
        id = SetAside.freeName(
            "\(folder.name)-\(date.filter(\.isNumber))-\(clock.filter(\.isNumber))",
            among: (try? POSIXFileSystem().list(parent)) ?? [])
        home = folder.home
        note = Note(
            ensemble: folder.name, spec: EnsembleRecord.text(of: spec), outside: outside,
            terms: terms)
        var lock: FileLock?
        defer { lock?.release() }
        do {
            for each in [parent, path] {
                try LauncherFile.makeDirectory(each, in: POSIXFileSystem())
                giveToOwner(each)
            }
            lock = try self.lock()
            try save()
            try moveAside()
        } catch {
            if !hasFolder, (try? putBack(note.outside)) != nil { try? forget() }
            let cause = LauncherError(describing: error)
            throw LauncherError(
                cause.code,
                cause.message.followed(
                    by: "Nothing was deleted. To delete \(folder.name) at once: "
                        ++ "\(run: .down, "--ensemble", folder.name, "--purge", "--no-undo")"))
        }
    }

    private func moveAside() throws {
        for files in note.outside {
            let fileSystem = try files.place(in: spec, of: folder).fileSystem
            try LauncherFile.makeDirectory(files.aside(id), in: fileSystem)
            // Two names can lead to one host.
            for name in try files.present(in: files.directory, of: fileSystem) {
                try SetAside.move(
                    "\(files.directory)/\(name)", into: files.aside(id), as: name, in: fileSystem)
            }
        }
        try folder.store.setAside(into: path)
    }

    /// Runs `body` with the present note, while no other command uses these files.
    func exclusively<Result>(_ body: (inout PurgedEnsemble) throws -> Result) throws -> Result {
        let lock = try lock()
        defer { lock.release() }
        guard var present = PurgedEnsemble(id, in: home) else {
            throw LauncherError("another command has just taken the files of \(id)")
        }
        return try body(&present)
    }

    private func lock() throws -> FileLock {
        let lock: FileLock?
        do { lock = try FileLock(path + "/purge.lock", seconds: 0.3) } catch {
            throw LauncherError("\(path)/purge.lock: \(error)")
        }
        guard let lock else {
            throw LauncherError("another command is busy with \(id). Wait until that is done")
        }
        giveToOwner(path + "/purge.lock")
        return lock
    }

    func save() throws {
        try LauncherFile.write(JSONFile.text(note), to: path + "/purge.json")
        giveToOwner(path + "/purge.json")
    }

    /// Deletes the note and its folder, after all files have left.
    func forget() throws {
        // `hasFolder` is also false after an error of the disk.
        guard try !POSIXFileSystem().exists("\(path)/\(note.ensemble)") else {
            throw LauncherError("\(path) still has the folder of \(folder.name), so it stays")
        }
        try FileTree.removeIfThere(path, of: POSIXFileSystem())
    }

    /// Keeps a command with sudo from shutting the owner of the home out.
    private func giveToOwner(_ path: String) {
        guard OwnProcess.effectiveUser == 0, let owner = FileStatus(home)?.owner else { return }
        try? Files.setOwner(owner, .max, of: path, followingLink: false)
    }
}

/// The milliseconds of a day.
private let dayMs: Int64 = 86_400_000

// MARK: Deleting

extension PurgedEnsemble {
    /// Deletes the files; for hosts that do not answer, the next attempt is due after a day.
    package func delete(at now: Int64) throws { try exclusively { try $0.deleteFiles(at: now) } }

    private mutating func deleteFiles(at now: Int64) throws {
        guard hasFolder || !note.isWhole else {
            throw LauncherError(
                "the purge of \(folder.name) was interrupted, so \(id) has only a part of its files. To "
                    ++ "bring them back: \(run: .purged, id, "--undo")")
        }
        (note.isWhole, note.terms.expiresMs) = (false, now + dayMs)
        // On a full disk, the deletion makes room for the note.
        let isSaved = (try? save()) != nil
        try FileTree.removeIfThere("\(path)/\(note.ensemble)", of: POSIXFileSystem())
        if !isSaved { try? save() }
        var problems: [String] = []
        ServerFolder.all(of: spec, in: folder.path).connect()
        for files in note.outside {
            let fileSystem = try files.place(in: spec, of: folder).fileSystem
            do { try FileTree.removeIfThere(files.aside(id), of: fileSystem) } catch {
                problems.append("\(shownFolder(files)) \(error.message)")
            }
        }
        guard !problems.isEmpty else { return try forget() }
        throw LauncherError(
            .unreachable,
            (["some files of \(id) are left:"] + problems).joined(separator: "\n  ")
                + "\nAviary tries again after a day. If such a host is permanently lost, delete \(path)"
        )
    }

    /// Deletes the files of all purges of a home that have expired, and says so.
    package static func expire(in home: String, at now: Int64, tell: (Message) -> Void) {
        for each in all(in: home) where each.hasExpired(at: now) {
            do {
                try each.exclusively { present in
                    guard present.hasExpired(at: now) else { return }
                    try present.deleteFiles(at: now)
                    tell("The purged ensemble \(each.id) has expired, and its files are deleted.")
                }
            } catch { tell("warning: " ++ LauncherError(describing: error).message) }
        }
    }

    private func hasExpired(at now: Int64) -> Bool {
        // An interrupted purge has told no operator how to undo it.
        terms.expiresMs.map { $0 <= now } == true && (hasFolder || !note.isWhole)
    }
}

extension OutsideFiles {
    /// Returns those of the names that a directory has.
    func present(in directory: String, of fileSystem: any FileSystem) throws -> [String] {
        try fileSystem.exists(directory) ? names.filter(fileSystem.list(directory).contains) : []
    }
}
