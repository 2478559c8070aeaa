internal import AviaryRecords
internal import DataHistory
internal import Dispatch
import ServerHosts
internal import Storage
internal import Synchronization

/// Reads the finished files of a backup back in the background.
final class Auditor: Sendable {
    /// A damaged file.
    struct Damage {
        /// The data directory of its part.
        let part: String
        let file: DataFile
        let error: StorageError
        /// How far the part was read then, if the file counts as read.
        fileprivate let progress: FileAudit?
        /// Whether the user has heard of it.
        var isTold = false
    }

    private struct State {
        var isBusy = false
        /// How far each part was read, by its data directory.
        var progress: [String: FileAudit] = [:]
        var damage: [Damage] = []
        /// The paths of damaged logs, which several snapshots may need, and whether that has had its consequences.
        var damagedLogs: [String: Bool] = [:]
    }

    private let state: Mutex<State> = Mutex(State())
    /// The folder of the backup.
    private let folder: String
    private let fileSystem = POSIXFileSystem()

    /// Creates the auditor of the backup in a folder.
    init(of folder: String) { self.folder = folder }

    /// Returns the newest sound snapshot of a part; older releases have read some, too.
    func checked(in part: String) -> Zxid { progress(in: part).snapshot }

    private func file(of part: String) -> String { part + "/checked" }

    private func progress(in part: String) -> FileAudit {
        state.withLock { state in
            if let known = state.progress[part] { return known }
            let audit = FileAudit(try? LauncherFile.text(file(of: part), in: fileSystem))
            state.progress[part] = audit
            return audit
        }
    }

    private func note(_ audit: FileAudit, in part: String) {
        state.withLock { $0.progress[part] = audit }
        try? AtomicFile.write(Array(audit.text.utf8), to: file(of: part), in: fileSystem)
    }

    /// Returns the damaged files that were found since the last call.
    ///
    /// They count as not read before the caller has called `settled`. So no end of the program hides them.
    func takeDamage() -> [Damage] {
        state.withLock { state in
            defer { state.damage = [] }
            return state.damage
        }
    }

    /// Notes that damage has had its consequences.
    func settled(_ damage: Damage) {
        guard let progress = damage.progress else { return }
        state.withLock { $0.damagedLogs[damage.file.path] = true }
        note(progress, in: damage.part)
    }

    /// Lets the next `takeDamage` return this damage again, after an error.
    func postpone(_ damage: Damage) {
        // The next look finds a damaged snapshot again by itself.
        if damage.progress != nil { state.withLock { $0.damage.append(damage) } }
    }

    /// Reads the files that have been finished since the last call, unless that still goes on.
    func run() {
        let isBusy = state.withLock { state in
            defer { state.isBusy = true }
            return state.isBusy
        }
        guard !isBusy else { return }
        DispatchQueue(label: "auditor", qos: .utility).async {
            self.readAll()
            self.state.withLock { $0.isBusy = false }
        }
    }

    /// Reads the newest part first: the ensemble can still replace what is damaged there.
    func readAll() {
        guard let parts = try? BackupFolder(folder, in: fileSystem).parts else { return }
        for index in parts.indices.reversed() {
            // The observer may write a part until the next one has a snapshot.
            let isOver = parts[(index + 1)...].contains { !$0.place.snapshots.isEmpty }
            read(parts[index].path, isOver: isOver)
        }
    }

    private func read(_ part: String, isOver: Bool) {
        var audit = progress(in: part)
        while let place = try? DataPlace(DataDirectories(data: part), in: fileSystem),
            let outcome = audit.next(of: place, isOver: isOver)
        {
            switch outcome {
            case .sound(let file):
                if file.kind == .snapshot { try? BlockSums.write(for: file.path, in: fileSystem) }
            case .damaged(let file, let error):
                let isSettled = state.withLock { state in
                    if file.kind == .log {
                        if let isSettled = state.damagedLogs[file.path] { return isSettled }
                        state.damagedLogs[file.path] = false
                    }
                    // A damaged snapshot counts as read only when it has lost its name. Otherwise
                    // older ones could be deleted because of it.
                    state.damage.append(
                        Damage(
                            part: part, file: file, error: error,
                            progress: file.kind == .snapshot ? nil : audit))
                    return false
                }
                guard isSettled else { return }
            }
            note(audit, in: part)
        }
    }
}
