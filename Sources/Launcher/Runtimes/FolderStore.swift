// The record and the desired spec of a change, in the folder of the ensemble.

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
    let desired: EnsembleSpec
    /// The servers that have files, with their addresses from the committed configuration.
    private(set) var record: EnsembleSpec
    let interim: InterimPorts
    private(set) var rounds: TLSRounds
    private var nextRenewal = 0.0
    private(set) var lock: HeldChangeLock?
    /// Whether the desired spec is saved in the folder, and the desired spec that was saved before.
    private var isRecorded = false
    private var before: EnsembleSpec?
    let tell: (Message) -> Void

    /// `lock` is set if the caller holds the lock since it read the desired spec.
    init(
        _ folder: EnsembleFolder, to desired: EnsembleSpec, holding lock: HeldChangeLock?,
        tell: @escaping (Message) -> Void
    ) throws {
        guard let record = try folder.load() else {
            throw LauncherError(
                .unreachable, "there is no ensemble \(folder.name); '\(run: .up)' starts one")
        }
        var folder = folder
        if folder.isCredentialLost { folder.newCredential = .random() }
        guard let credential = folder.operatorCredential ?? folder.newCredential else {
            throw LauncherError(
                .failed,
                "\(folder.name) was started by an older release, which could not change "
                    ++ "members. Type: \(run: .down), then \(run: .up), then the same again")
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
        try folder.save(record)
    }

    func beginNextRound() { rounds.beginNext() }

    /// Takes the lock; no other change can begin until `end`.
    func begin() throws {
        if lock == nil {
            lock = try HeldChangeLock(folder)
            // Another command may have changed the record since `init`.
            if let now = try folder.load() { record = now.reached(like: desired) }
        }
        try folder.requireRecovered()
        try keeper.renew()
    }

    func saveDesired() throws {
        guard !isRecorded else { return }
        try folder.requireEnoughHosts()
        if var saved = try folder.load(), saved.ssh != record.ssh,
            ServerFolder.all(of: record, in: folder.path).contains(where: { $0.boot != nil })
        {
            // After the first restart, the old login may lack the rights for that server.
            saved.ssh = record.ssh
            try folder.save(saved)
        }
        before = try folder.loadWanted()
        try replaceCredential()
        try folder.saveWanted(desired)
        isRecorded = true
    }

    func dropDesired() throws {
        guard isRecorded else { return }
        isRecorded = false
        if let before {
            try folder.saveWanted(before)
        } else {
            try folder.forgetWanted()
        }
    }

    /// Tells what is kept of a change that has failed; empty if nothing is kept.
    var leftover: Message {
        guard let kept = try? folder.loadWanted() else { return "" }
        let what = isRecorded || kept == desired ? "this change" : "an earlier change"
        return
            "The open steps of \(what) stay on record: \(run: .apply) continues them, "
            ++ "\(run: .apply, "--abandon") gives them up"
    }

    /// Replaces a lost operator credential by a new one.
    ///
    /// Each server learns the new digest by a restart, as with any other setting.
    private func replaceCredential() throws {
        guard let new = folder.newCredential else { return }
        try folder.makeOperatorCredential()
        guard folder.operatorCredential == new else {
            throw LauncherError(
                "another command has just made a new credential. Type the same again")
        }
        tell(
            "the administrator's password was missing: \(folder.path)/operator is a new one, and each "
                ++ "server restarts to learn its digest")
    }

    func end() { lock = nil }

    func finish() throws {
        try folder.save(desired)
        try folder.forgetWanted()
        folder.forgetRemovedBackup()
        try keeper.renew()
    }

    /// Changes the servers of the record, and saves it.
    func update(_ change: (inout [ServerSpec]) -> Void) throws {
        change(&record.servers)
        record.servers.sort { $0.id < $1.id }
        try folder.save(record)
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
        guard !folder.isGone else { throw folder.removal }
        try lock?.renew()
        if isRecorded { try folder.requireEnoughHosts() }
        guard try !isRecorded || folder.loadWanted() != nil else {
            throw LauncherError(
                "another command has given up the change of \(folder.name): "
                    ++ "\(folder.path)/wanted is gone. Type: "
                    ++ "\(run: .plan, folder.specFile ?? "SPEC")")
        }
        if MonotonicClock.seconds() >= nextRenewal {
            nextRenewal = MonotonicClock.seconds() + keeper.interval
            // The end of the change reports a failure.
            _ = try? keeper.tend()
        }
        guard let committed = view.committed else { return }
        try folder.markBegun()
        for member in committed.members {
            guard let server = record.servers.first(where: { $0.id == member.id.number }) else {
                continue
            }
            if view.server(member.id)?.files == .member {
                try ServerFolder(server, of: record, in: folder.path).hasJoined()
            }
        }
        if record.adoptPlaces(of: committed) { try folder.save(record) }
    }
}
