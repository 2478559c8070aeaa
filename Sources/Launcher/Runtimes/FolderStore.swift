// The record and the desired spec of a change, in the folder of the ensemble.

import AviaryJute
import AviaryRecords
import EnsemblePlan
import Ensembles
import Messages
import Reconciler
import ServerHosts
import Specs
import SystemCalls

/// The store of an ensemble that the launcher runs.
final class FolderStore: EnsembleStore {
    let folder: EnsembleFolder
    let credential: OperatorCredential
    /// The state before the change, with a new credential in place of a lost one.
    let state: EnsembleState
    let isCredentialNew: Bool
    let desired: EnsembleSpec
    /// The servers that have files, with their addresses from the committed configuration.
    private(set) var record: EnsembleSpec
    let interim: InterimPorts
    private(set) var rounds: TLSRounds
    private var nextRenewal = 0.0
    private(set) var lock: ChangeLock?
    private var ownsLock = false
    /// Whether the desired spec is saved in the folder, and the desired spec that was saved before.
    private var isRecorded = false
    private var before: EnsembleSpec?
    let tell: (Message) -> Void

    /// `lock` is set if the caller holds the lock since it read the desired spec.
    init(
        _ folder: EnsembleFolder, to desired: EnsembleSpec, holding lock: ChangeLock?,
        tell: @escaping (Message) -> Void
    ) throws {
        var state = try folder.state
        let record = try state.requireSpec()
        isCredentialNew = state.isCredentialLost
        if isCredentialNew { state.credential = .random() }
        self.state = state
        guard let credential = state.credential else {
            throw LauncherError(
                .failed,
                "\(folder.name) was started by an older release, which could not change "
                    ++ "members. Type: \(run: .down), then \(run: .up), then repeat your command")
        }
        self.folder = folder
        self.credential = credential
        self.desired = desired
        self.lock = lock
        self.tell = tell
        let directories = [record, desired].map { ($0.ssh ?? SSHSettings()).directory }
        guard directories[0] == directories[1] else {
            throw LauncherError(
                .wrong,
                "the servers have their files in \(directories[0]) of their hosts, but the spec "
                    + "says \(directories[1]). Write \(directories[0]) in the spec")
        }
        self.record = record.reached(like: desired)
        interim = InterimPorts(from: record, to: desired) {
            !PortMarks.has($0) && !MachineProbe.isTaken($0)
        }
        let servers =
            (record.tls ?? desired.tls) == nil
            ? [] : ServerFolder.all(of: self.record, in: folder.path)
        let running = servers.filter { ServerProcess($0).pid != nil }.map(\.startedStage)
        rounds = try TLSRounds(from: record, to: desired, running: Set(running))
    }

    /// The desired spec as far as the servers can have it now.
    var reachable: EnsembleSpec { rounds.present(interim.reachable(beside: record)) }

    private var keeper: CertificateKeeper { CertificateKeeper(folder, tell: tell) }

    /// Records that all servers have the settings of the present round.
    func endRound() throws {
        try saveDesired()
        let reached = record.adoptingSettings(of: reachable)
        guard reached != record else { return }
        record = reached
        try folder.store.update { $0.spec = record }
    }

    func beginNextRound() { rounds.beginNext() }

    /// Takes the lock; no other change can begin until `end`.
    func begin() throws {
        if lock == nil {
            lock = try ChangeLock(folder)
            ownsLock = true
            // Another command may have changed the record since `init`.
            if let now = try folder.state.spec { record = now.reached(like: desired) }
        }
        try folder.state.requireRecovered()
        try keeper.renew()
    }

    func saveDesired() throws {
        guard !isRecorded else { return }
        try SharedRecord(folder).requireEnoughHosts()
        let old = try folder.state
        // After the first restart, the old login may lack the rights for that server.
        let hasNewLogin =
            old.spec?.ssh != record.ssh
            && ServerFolder.all(of: record, in: folder.path).contains { $0.boot != nil }
        try folder.store.update {
            guard $0.credential ?? credential == credential else {
                throw LauncherError(
                    "another command has just made a new credential. Type the same again")
            }
            if hasNewLogin { $0.spec?.ssh = record.ssh }
            $0.credential = credential
            $0.wanted = desired
        }
        before = old.wanted
        isRecorded = true
        if old.secret == nil {
            // A new server gets the secret at its start, so the others must have it by then.
            var ensemble = try ManagedEnsemble(folder)
            try ensemble.shareSecret()
            _ = ensemble.awaitRequiredSecret()
        }
        guard old.credential == nil else { return }
        tell(
            "the administrator's password was missing: \(folder.credentialPath) is a new one, and each "
                ++ "server restarts to learn its digest")
    }

    func dropDesired() throws {
        guard isRecorded else { return }
        isRecorded = false
        try folder.store.update { $0.wanted = before }
    }

    /// Tells what is kept of a change that has failed; empty if nothing is kept.
    var leftover: Message {
        guard let kept = try? folder.state.wanted else { return "" }
        let what = isRecorded || kept == desired ? "this change" : "an earlier change"
        return
            "The open steps of \(what) stay on record: \(run: .apply) continues them, "
            ++ "\(run: .apply, "--abandon") gives them up"
    }

    func end() { if ownsLock { lock.take()?.release() } }

    func finish() throws {
        try folder.store.update { $0.finishChange(with: desired) }
        try ManagedEnsemble(folder).forgetRemovedBackup()
        try keeper.renew()
    }

    /// Changes the servers of the record, and saves it.
    func update(_ change: (inout [ServerSpec]) -> Void) throws {
        change(&record.servers)
        record.servers.sort { $0.id < $1.id }
        try folder.store.update { $0.spec = record }
    }

    func strangers(in committed: Membership) -> [ServerID] {
        let known = (record.servers + desired.servers).map(\.id)
        return committed.members.map(\.id).filter { !known.contains($0.number) }
    }

    /// Updates the record from the committed configuration, so that the next command finds every
    /// server at its address.
    func record(_ view: EnsembleView) throws {
        // Otherwise the change would create an ensemble again, empty, that another command has
        // purged.
        guard !folder.store.isGone else { throw folder.removal }
        try lock?.renew()
        if isRecorded { try SharedRecord(folder).requireEnoughHosts() }
        guard try !isRecorded || folder.state.wanted != nil else {
            throw LauncherError(
                "another command has given up the change of \(folder.name): "
                    ++ "\(folder.path)/wanted is gone. Type: "
                    ++ "\(run: .plan, state.specFile ?? "SPEC")")
        }
        if MonotonicClock.seconds() >= nextRenewal {
            nextRenewal = MonotonicClock.seconds() + keeper.interval
            // The end of the change reports a failure.
            _ = try? keeper.tend()
        }
        guard let committed = view.committed else { return }
        try folder.store.update { $0.hasBegun = true }
        for member in committed.members {
            guard let server = record.servers.first(where: { $0.id == member.id.number }) else {
                continue
            }
            if view.server(member.id)?.files == .member {
                try ServerFolder(server, of: record, in: folder.path).hasJoined()
            }
        }
        let before = record
        record.adoptPlaces(of: committed)
        adoptNames(of: committed)
        if record != before { try folder.store.update { $0.spec = record } }
    }

    /// Takes the new name of a server's machine, as soon as the members have it.
    private func adoptNames(of committed: Membership) {
        for (index, server) in record.servers.enumerated() where record.runtime == .ssh {
            guard let host = desired.servers.first(where: { $0.id == server.id })?.host,
                host != server.host,
                committed.member(ServerID(Int64(server.id)))?.quorum.host.description == host
            else { continue }
            record.servers[index].host = host
        }
    }
}
