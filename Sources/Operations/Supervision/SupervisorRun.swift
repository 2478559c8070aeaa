import Backups
import Dispatch
import EnsemblePlan
package import Ensembles
package import Messages
import Reconciler
import Runtimes
import ServerHosts
import SystemCalls

/// All that a supervisor does for one ensemble; the servers never depend on it.
///
/// One supervisor is active, and further ones wait for its lock.
package final class SupervisorRun {
    package enum PassResult: Equatable {
        case active, standby, allStopped, removed
        /// This is the supervisor of its machine, and may not act for this reason.
        case waiting(Message)
    }

    private let servers: SupervisedEnsemble
    private let restarts: Supervisor
    private let backup: BackupKeeper
    private let isBackground: Bool
    private let tell: @Sendable (Message) -> Void
    private var lock: FileLock?
    private var lastWarning: String?
    private var lease: HostLock?
    private var nextCleanup = 0.0
    private var nextHeartbeat = 0.0
    private var nextExpiry = 0.0
    private var members: Task<Void, Never>?

    /// The ensemble, with the servers of the last pass.
    package var ensemble: ManagedEnsemble { servers.ensemble }

    /// `say` gets each event, also from another thread.
    package init(
        _ ensemble: ManagedEnsemble, isBackground: Bool = false,
        say: @escaping @Sendable (Message) -> Void
    ) {
        let tell: @Sendable (Message) -> Void = { [folder = ensemble.folder] in
            say($0)
            SupervisorState.note($0, in: folder)
        }
        (servers, self.isBackground, self.tell) = (SupervisedEnsemble(ensemble), isBackground, tell)
        backup = BackupKeeper(ensemble.folder, binary: ensemble.binary)
        restarts = Supervisor(servers, clock: OwnThread("supervisor")) { event in
            switch event {
            case .crashed(let id, let ending, let delay):
                tell("server \(id) \(ending); aviary starts it again in \(delay) s")
            case .notRestarted(let error): tell("aviary: " ++ error.message)
            }
        }
    }

    package func pass() async -> PassResult {
        guard !ensemble.folder.store.isGone, lock?.isValid ?? true else { return .removed }
        do {
            lock =
                try lock
                ?? SupervisorProcess.lock(
                    ensemble.folder, isBackground: isBackground, program: ensemble.binary)
            try servers.refresh()
        } catch {
            // A standby may be able to read its state. If there is none, the backup must go on.
            await endMembers()
            lease.take()?.release()
            return .waiting(LauncherError(describing: error).message)
        }
        guard lock != nil else {
            return servers.instances()?.values.allSatisfy { $0 == .stopped } == true
                ? .allStopped : .standby
        }
        expirePurges()
        if let reason = obstacle() {
            await endMembers()
            lease.take()?.release()
            backup.stop()
            return .waiting(reason)
        }
        if members == nil { upgradeBackup() }
        members = members ?? watchMembers()
        switch await restarts.pass() {
        case .again: break
        case .allStopped:
            // 'down' on another machine cannot end the backup.
            if lease != nil { backup.stop() }
            return .allStopped
        case .removed: return .removed
        }
        if MonotonicClock.seconds() >= nextHeartbeat {
            ensemble.writeHeartbeat()
            nextHeartbeat = MonotonicClock.seconds() + 10
        }
        // A change renews certificates itself, and 'down' ends the backup.
        guard !servers.isChanging else { return .active }
        servers.renewCertificates(tell: tell)
        backup.tend(ensemble, tell: tell)
        if MonotonicClock.seconds() >= nextCleanup {
            nextCleanup = MonotonicClock.seconds() + 5
            do { try ensemble.removeLeftovers(tell: tell) } catch {
                tell(
                    "a former server was not stopped: " ++ LauncherError(describing: error).message)
                nextCleanup += 25
            }
            do { try servers.updateReturned(tell: tell) } catch {
                tell("a server keeps old settings: " ++ LauncherError(describing: error).message)
            }
        }
        return .active
    }

    /// Deletes the expired files of purged ensembles, also on a machine where no command is typed.
    private func expirePurges() {
        guard MonotonicClock.seconds() >= nextExpiry else { return }
        nextExpiry = MonotonicClock.seconds() + 60
        // The hosts of another ensemble must not delay a restart in this one.
        DispatchQueue(label: "expiry").async { [home = ensemble.folder.home, tell] in
            PurgedEnsemble.expire(in: home, at: WallClock.milliseconds(), tell: tell)
        }
    }

    /// Follows the record, and keeps the lease on the hosts; returns why this supervisor may not act.
    private func obstacle() -> Message? {
        let folder = ensemble.folder
        let hasHosts = ensemble.spec.runtime == .ssh
        do {
            try SharedRecord(folder).synchronize()
            try servers.refresh()
            let warning = folder.store.takeWarning()
            if let warning, warning != lastWarning { tell(Message("warning: " + warning)) }
            lastWarning = warning
            guard hasHosts else { return nil }
            if try lease?.renew() == false { lease.take()?.release() }
            if lease == nil { try SharedRecord(folder).requireEnoughHosts() }
            lease = try lease ?? HostLock(HostLock.supervisor, of: folder, for: "supervise")
            guard try SharedRecord(folder).isGoneFromHosts() else { return nil }
            return Message("no host has files of \(folder.name), so no server is started")
        } catch let holder as HostLock.Holder {
            return Message("the supervisor of \(holder.name) is active. This one stands by")
        } catch {
            // The backup must go on, and each action checks the record itself.
            return hasHosts && lease == nil ? LauncherError(describing: error).message : nil
        }
    }

    /// Gives the backup the installed program, if this is the active supervisor.
    package func upgradeBackup() {
        if lock != nil { backup.restartIfOutdated(ensemble, tell: tell) }
    }

    /// Starts the work that needs only the leader, on a thread that no hanging host holds up.
    private func watchMembers() -> Task<Void, Never> {
        let (thread, folder, binary) = (OwnThread("members"), ensemble.folder, ensemble.binary)
        return Task.detached(executorPreference: thread) { [tell] in
            let watch = MemberWatch(folder, binary: binary, tell: tell)
            while !Task.isCancelled {
                await watch.pass()
                for _ in 0..<10 where !Task.isCancelled { await thread.sleep(milliseconds: 50) }
            }
        }
    }

    /// Ends the supervision; a repair stops after its present step, and the next supervisor continues it.
    package func end() async {
        await endMembers()
        lease.take()?.release()
        lock.take()?.release()
    }

    private func endMembers() async {
        members?.cancel()
        await members?.value
        members = nil
    }
}
