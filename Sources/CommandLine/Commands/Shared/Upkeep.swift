import EnsembleDoctor
import Ensembles
import Messages
import Runtimes
import ServerHosts
import Specs
import Supervision
import SystemCalls

/// What commands do around their own work, and what they say about it.
struct Upkeep {
    private let folder: EnsembleFolder
    private var name: String { folder.name }

    init(_ folder: EnsembleFolder) { self.folder = folder }

    /// Brings the folder up to date for a command that only looks; one that changes takes the lock.
    func catchUp() throws {
        settlePurges()
        _ = try folder.state
        do {
            if let note = try SharedRecord(folder).synchronize() { Program.note(note) }
        } catch { Program.note("warning: " ++ LauncherError(describing: error).message) }
        _ = folder.store.takeWarning()
    }

    /// Takes back an interrupted purge of this ensemble, and deletes the purged ones that have expired.
    func settlePurges() {
        PurgedEnsemble.undoInterrupted(of: folder) { Program.note($0) }
        PurgedEnsemble.expire(in: folder.home, at: WallClock.milliseconds()) { Program.note($0) }
    }

    /// Gives the servers the applications on record, and says what that has changed.
    @discardableResult
    func settleAccess(
        undoingFor source: DesiredStateSource? = nil, seconds: Double, _ interruption: Interruption
    )
        async throws -> AccessAccount?
    {
        let ensemble = try ManagedEnsemble(folder)
        let account = try await ensemble.changeAccess(
            to: ensemble.spec.applications, undoes: source != nil,
            resume: source?.resume ?? "\(run: .apply)", seconds: seconds
        ) { interruption.hasCome }
        for line in account?.lines ?? [] { Program.note(line) }
        return account
    }

    /// Throws if a server serves clients without TLS, although the record forbids that.
    func requireClosed() throws {
        guard let open = Doctor.plainPorts(of: try ManagedEnsemble(folder)).first else { return }
        throw LauncherError("\(open.text). Type: \(open.remedy)" as Message)
    }

    /// Gives the servers their secret, and says so if they do not come to require it.
    func settleSecret() throws {
        var ensemble = try ManagedEnsemble(folder)
        try ensemble.shareSecret()
        guard let reason = ensemble.awaitRequiredSecret() else { return }
        Program.note("The servers do not require their secret from each other yet: " ++ reason)
    }

    /// Gives the ensemble its record if it has none, for a command whose own result must stay.
    func noteNewRecord() {
        do {
            if let note = try SharedRecord(folder).begin() { Program.note(note) }
        } catch {
            Program.note(
                "warning: only this machine has the record of \(name): "
                    ++ LauncherError(describing: error).message)
        }
    }

    /// Returns the process of the spec's backup, if `wanted` has another key and so ends it.
    func backupProcess(outdatedBy wanted: EnsembleSpec?) -> Int32? {
        guard let wanted, (try? folder.state.spec)?.backup != wanted.backup else { return nil }
        return BackupReport.process(in: folder)
    }

    /// Throws if the spec's backup does not work, and says where an older backup in its folder has gone.
    func requireBackup(
        since begun: Int64, outdated: Int32? = nil, _ interruption: Interruption? = nil
    ) throws {
        guard let ensemble = try? ManagedEnsemble(folder) else { return }
        let interruption = interruption ?? Interruption()
        var isTold = false
        let result = try Doctor.startedBackup(of: ensemble, since: begun, outdated: outdated) {
            if interruption.hasCome {
                throw LauncherError(.interrupted, "interrupted: the servers and the backup run on")
            }
            guard $0 > 5, !exchange(&isTold, with: true) else { return }
            Program.note("Waiting until the backup has stored the data. Ctrl-C ends only the wait.")
        }
        for note in result.notes { Program.note(note) }
        guard let failure = result.failure else { return }
        throw LauncherError(
            "the servers run, but \(failure.text). Next: \(failure.remedy)" as Message)
    }

    /// Records that the operator wants a supervisor on this machine.
    func allowSupervisor() { try? Files.removeFile(folder.attachedPath) }

    /// Does what `adjustSupervisor` does, for a command whose own result must stay.
    func noteOrAdjustSupervisor() {
        do { try adjustSupervisor() } catch {
            Program.note(LauncherError(describing: error).message)
        }
    }

    /// Starts or ends the supervisor in the background, as the record says.
    func adjustSupervisor() throws {
        // The command itself reports a state that cannot be read.
        guard let ensemble = try? ManagedEnsemble(folder) else { return }
        let spec = ensemble.spec
        if spec.supervise == false { SupervisorProcess.stop(folder) }
        if !spec.isSupervised { ensemble.removeHeartbeat() }
        if let process = SupervisorProcess(folder), let lost = process.lostProgram {
            guard process.isBackground else {
                return Program.note(
                    "The supervisor's program \(lost) is gone. Give it this one: "
                        ++ "\(run: .supervise, MachineTools.here.hasSystemd ? "--install" : "--detach")"
                )
            }
            let pid = try SupervisorProcess.start(folder, binary: Program.path)
            Program.note(
                "The supervisor's program \(lost) is gone. A new one runs (process \(pid)).")
        }
        guard spec.isSupervised, SupervisorProcess(folder) == nil,
            ensemble.supervisorElsewhere == nil, !ensemble.isStopped,
            !ensemble.isOnlyAttached
        else { return }
        let pid = try SupervisorProcess.start(folder, binary: Program.path)
        let boot: Message =
            MachineTools.here.hasSystemd
            ? "To start it at each boot: \(run: .supervise, "--install")"
            : "After a reboot, type: \(run: .up)"
        Program.note("A supervisor looks after \(name) (process \(pid)). " ++ boot)
    }
}
