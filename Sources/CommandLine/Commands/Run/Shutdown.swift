import Backups
import Ensembles
import Messages
import Specs
import Supervision
import SystemCalls

/// Stops an ensemble with its supervisor and its backup, and tells what became of its files.
struct Shutdown {
    /// What happens to the files.
    enum Files: Equatable {
        case stay, deleted
        case setAside(expires: Bool)
    }

    /// The ids of the servers that ran.
    private(set) var stopped: [Int] = []
    /// One line for everything that a purge has left in its place.
    private(set) var left: [String] = []
    private(set) var kept: PurgedEnsemble?
    /// What else the operator must know.
    private(set) var notes: [String] = []

    init(_ ensemble: ManagedEnsemble, files: Files) throws {
        var found = ensemble
        let interruption = Interruption()
        let service = SupervisorService(found.folder, binary: Program.path)
        found.announceLoss(found.servers.map(\.server.id))
        try found.folder.store.update { $0.interruptRepair() }
        var chosen: (own: [String], former: [String]) = ([], [])
        try found.exclusively(for: "down") { found in
            // Only now: a refused command must not leave the servers without it.
            SupervisorProcess.stop(found.folder)
            if found.spec.runtime == .process { chosen = found.chosenDirectories }
            stopped = try found.stopShowingProgress(nil, interruption, purging: files != .stay)
            let hadBackup = BackupReport.process(in: found.folder) != nil
            BackupKeeper(found.folder, binary: Program.path).stop()
            if hadBackup, let problem = found.ownBackupReport?.problem {
                notes.append("warning: the backup may lack the last writes: \(problem)")
            }
            found.dismantle()
            switch files {
            case .stay: break
            case .deleted: left = try found.purge()
            case .setAside(let expires):
                let result = try found.purge(
                    keeping: .init(
                        at: WallClock.milliseconds(), expires: expires,
                        wasRunning: !stopped.isEmpty, hadService: service.isInstalled))
                (kept, left) = (result.kept, result.left)
            }
        }
        guard files != .stay else { return }
        if (try? service.uninstall()) == nil {
            notes.append("Its service is left. As root, type: systemctl disable \(service.name)")
        }
        let gone = chosen.own.filter { !found.chosenDirectories.own.contains($0) }
        if files == .deleted, !gone.isEmpty {
            notes.append("Its data in \(gone.joined(separator: " and ")) was deleted, too.")
        }
        notes += chosen.former.map { "The data of a removed server stays in \($0)." }
    }
}
