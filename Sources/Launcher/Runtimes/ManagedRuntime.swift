// Servers that the launcher runs: their files, their starts and stops, and the record.

internal import AviaryClient
internal import AviaryJute
internal import AviaryRecords
internal import Configuration
internal import EnsemblePlan
internal import Ensembles
import Messages
internal import ServerHosts
internal import Specs
internal import Storage

/// An ensemble that the launcher runs, while it changes.
final class ManagedRuntime: ChangeRuntime {
    /// After this many starts of one server, another start is useless.
    private static let startCountMax = 3

    let addresses: ConnectString
    let credential: OperatorCredential?
    private let folder: EnsembleFolder
    private let binary: String
    private let wanted: EnsembleSpec
    /// The servers that have files, with their addresses from the committed configuration.
    private var record: EnsembleSpec
    private let interim: InterimPorts
    private var starts: [ServerID: Int] = [:]
    private var lock: HeldChangeLock?
    /// Whether the desired spec is saved in the folder, and the desired spec that was saved before.
    private var isRecorded = false
    private var before: EnsembleSpec?
    private let tell: (String) -> Void

    /// Prepares a change.
    ///
    /// `lock` is set if the caller holds the lock since it read the desired spec.
    init(
        _ folder: EnsembleFolder, to wanted: EnsembleSpec, binary: String,
        holding lock: HeldChangeLock? = nil, tell: @escaping (String) -> Void = { _ in }
    ) throws {
        guard let record = try folder.load() else {
            throw LauncherError(
                .unreachable, "there is no ensemble \(folder.name); 'aviary up' starts one")
        }
        var folder = folder
        if folder.isCredentialLost { folder.newCredential = .random() }
        guard let credential = folder.operatorCredential ?? folder.newCredential else {
            throw LauncherError(
                .failed,
                "\(folder.name) was started by an older release, which could not change members. "
                    + "Type: aviary down, then aviary up, then the same again")
        }
        self.folder = folder
        self.binary = binary
        self.credential = credential
        self.wanted = wanted
        self.lock = lock
        self.tell = tell
        let directories = [record, wanted].map { ($0.ssh ?? SSHSettings()).directory }
        guard directories[0] == directories[1] else {
            throw LauncherError(
                .wrong,
                "the servers have their files in \(directories[0]) of their hosts, but the spec "
                    + "says \(directories[1]). Write \(directories[0]) in the spec")
        }
        self.record = record.reached(like: wanted)
        interim = InterimPorts(from: record, to: wanted) { !MachineProbe.isTaken($0) }
        // Clients must find a server before and after the change: list the present and the future
        // members.
        addresses = try ConnectString(
            of: record.servers + interim.servers + wanted.servers, in: wanted)
    }

    func begin() throws {
        if lock == nil {
            lock = try HeldChangeLock(folder)
            // Another command may have changed the record since `init`.
            if let now = try folder.load() { record = now.reached(like: wanted) }
        }
        try folder.requireRecovered()
        try requireSources()
    }

    func saveDesired() throws {
        before = try folder.loadWanted()
        try replaceCredential()
        try folder.saveWanted(wanted)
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

    var leftover: String {
        guard let kept = try? folder.loadWanted() else { return "" }
        let what = isRecorded || kept == wanted ? "this change" : "an earlier change"
        return
            ". The open steps of \(what) stay on record: aviary apply continues them, aviary apply "
            + "--abandon gives them up"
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
            "the operator's credential was missing: \(folder.path)/operator is a new one, and each "
                + "server restarts to learn its digest")
    }

    /// Checks that every binary or image is available, before any server stops.
    private func requireSources() throws {
        var known: Set<String> = []
        for server in wanted.servers {
            let source = server.binary ?? wanted.image ?? binary
            guard known.insert(source).inserted else { continue }
            try ServerFolder(server, of: wanted, in: folder.path).site.require(source)
        }
    }

    func end() { lock = nil }

    func finish() throws {
        try folder.save(wanted)
        try folder.forgetWanted()
    }

    func look(committed: Membership?, confirmed: Int64?) -> EnsembleView {
        EnsembleObserver(folder: folder).look(
            record: record, wanted: interim.reachable(beside: record), committed: committed,
            confirmed: confirmed)
    }

    var interimClientPorts: [ServerID: UInt16] { interim.clientPorts }

    func perform(_ step: ChangeStep, _ view: EnsembleView) throws -> Bool {
        switch step {
        case .start(let id): try start(id, nil)
        case .startJoiner(let id): try start(id, view.committed)
        case .stop(let id): try ensemble().stop([id.number])
        case .retire(let id): try retire(id, view)
        case .restart(let id): try restart(id)
        default: return false
        }
        return true
    }

    /// The ensemble with its present files and processes, and with the desired settings.
    private func ensemble() throws -> ManagedEnsemble {
        var ensemble = try ManagedEnsemble(record, in: folder, binary: binary)
        ensemble.spec = record.adoptingSettings(of: interim.reachable(beside: record))
        return ensemble
    }

    private func start(_ id: ServerID, _ committed: Membership?) throws {
        starts[id, default: 0] += 1
        let isKnown = record.servers.contains { $0.id == id.number }
        if !isKnown, let server = interim.joiner(id.number) {
            record.servers.append(server)
            record.servers.sort { $0.id < $1.id }
            try folder.save(record)
        }
        var ensemble = try ensemble()
        guard let server = ensemble.servers.first(where: { $0.server.id == id.number }) else {
            throw LauncherError(
                .failed,
                "server \(id) is a member, but aviary has no files of it. Start it on its own "
                    + "host, or remove it: aviary remove \(id)")
        }
        guard starts[id, default: 0] <= ManagedRuntime.startCountMax else {
            throw givenUp(
                id, "server \(id) ended after each of \(ManagedRuntime.startCountMax) starts",
                server)
        }
        if server.isStoppedOnPurpose {
            tell(
                "server \(id) was stopped, and starts again: all members that stay must be up to "
                    + "date before anything is changed")
        }
        do {
            if let committed { try server.write(toJoin: committed, in: server.fileSystem) }
            _ = try ensemble.start(id.number)
        } catch {
            // A new server that never ran is no part of the ensemble.
            if !isKnown {
                record.servers.removeAll { $0.id == id.number }
                try folder.save(record)
            }
            throw error
        }
    }

    private func restart(_ id: ServerID) throws {
        var ensemble = try ensemble()
        try ensemble.stop([id.number], restarting: true)
        let isStarted: Bool
        do { isStarted = try ensemble.start(id.number) } catch {
            guard let server = ensemble.servers.first(where: { $0.server.id == id.number }) else {
                throw error
            }
            throw givenUp(id, "server \(id) does not start (\(error))", server)
        }
        guard isStarted else {
            throw LauncherError(
                "server \(id) was stopped to restart, and another command has started it "
                    + "meanwhile. Type: aviary status; then aviary apply to continue")
        }
    }

    /// Returns the error for a server that cannot run as desired, with its last log line and the
    /// command to type.
    ///
    /// First the server gets its old settings and binary back, if they differ.
    private func givenUp(
        _ id: ServerID, _ what: String, _ server: ServerFolder
    ) -> LauncherError {
        // Read the log first: the restart with the old settings writes other lines.
        let account = server.account(of: server.server.binary)
        var isPutBack = false
        var remedy = ""
        do {
            isPutBack = try putBack(id)
            if isPutBack { remedy = " Server \(id) runs again with its old settings and binary." }
        } catch {
            remedy =
                " Its old settings and binary could not be restored (\(error)). When that is "
                + "fixed, type: aviary apply --abandon, then aviary restart \(id)."
        }
        // To continue the change would start the server with the same settings again.
        let next =
            isPutBack
            ? "aviary apply --abandon, which gives this change up; aviary logs \(id) shows more"
            : "aviary logs \(id); then aviary apply to continue, aviary apply --abandon to give "
                + "the change up, or aviary remove \(id)"
        return LauncherError(
            .failed, "\(what): \(account). Nothing more is changed.\(remedy) Type: \(next)")
    }

    /// Restarts a server with its old settings and binary, because it did not come back with the
    /// new ones.
    ///
    /// - Returns: Whether the old ones were any different.
    private func putBack(_ id: ServerID) throws -> Bool {
        var old = try ManagedEnsemble(record, in: folder, binary: binary)
        guard let before = old.servers.first(where: { $0.server.id == id.number }),
            let now = try ensemble().servers.first(where: { $0.server.id == id.number }),
            before.stamp != now.stamp
        else { return false }
        try old.stop([id.number], restarting: true)
        _ = try old.start(id.number)
        return true
    }

    func missing(_ id: ServerID, _ limit: String) -> LauncherError {
        let what = "server \(id) is not up to date \(limit)"
        guard let server = folder(of: id) else {
            return LauncherError(
                .failed,
                "\(what): this machine has no log of it. Nothing more is changed. Type: aviary "
                    + "status; then aviary apply to continue, or aviary remove \(id)")
        }
        guard !server.isPaused else {
            // A paused server has not failed: its settings and its binary are not the reason.
            return LauncherError(
                .failed,
                "\(what): it is paused. Nothing more is changed. Type: aviary resume \(id); then "
                    + "aviary apply to continue, or aviary apply --abandon to give the change up")
        }
        return givenUp(id, what, server)
    }

    private func folder(of id: ServerID) -> ServerFolder? {
        try? ensemble().servers.first { $0.server.id == id.number }
    }

    func standing(of id: ServerID) -> (place: String, remedy: String) {
        guard let server = folder(of: id) else {
            return ("", "this machine has no log of it. Type: aviary status")
        }
        guard !server.isPaused else { return ("", "it is paused. Type: aviary resume \(id)") }
        let verb = ServerProcess(server).pid == nil ? "start" : "logs"
        return ("", "\(server.account(of: server.server.binary)). Type: aviary \(verb) \(id)")
    }

    /// Returns the command to type.
    ///
    /// If there is no leader, the reason may be paused servers.
    func advice(about step: ChangeStep) -> String {
        let paused = ((try? ensemble().servers) ?? []).filter(\.isPaused)
        guard step == .awaitQuorum, !paused.isEmpty else { return commonAdvice(about: step) }
        return "aviary resume " + paused.map { String($0.server.id) }.joined(separator: " ")
            + "; then the same again"
    }

    var loginAdvice: String { RefusedLogin.advice }

    func refused(_ code: ErrorCode, _ step: ChangeStep) -> LauncherError {
        let text =
            switch code {
            case .noAuth where folder.isCredentialLost:
                "the operator's credential in \(folder.path) is missing. Type: "
                    + "\(folder.credentialRemedy), which makes a new one and restarts each server "
                    + "with its digest; then the same again"
            case .noAuth:
                "the servers do not accept the operator's credential in \(folder.path). Type: "
                    + "aviary down, then aviary up"
            case .reconfigDisabled, .unimplemented:
                "the servers were started with reconfigEnabled=false, so their members cannot be "
                    + "changed. Type: aviary down, then aviary up"
            default:
                "the leader refuses to \(step.text): its log says why. Type: aviary logs"
            }
        return LauncherError(.failed, text)
    }

    /// Moves a former member's files to a place where no verb finds them, and removes it from the
    /// record.
    private func retire(_ id: ServerID, _ view: EnsembleView) throws {
        let version = view.committed?.version ?? 0
        if let server = record.servers.first(where: { $0.id == id.number }) {
            try folder.rememberFormer(server)
            let files = ServerFolder(server, of: record, in: folder.path)
            if files.ensemblePath != folder.path {
                // Do this part first: the id must stay reserved on this machine, even if the host
                // cannot be reached.
                try POSIXFileSystem().makeDirectory("\(folder.path)/\(id)")
                try folder.putAside(id.number, version: version)
            }
            do {
                try files.markRemoved(version: version, in: files.fileSystem)
                files.site.dismantle([files])
                try files.putAside(version: version)
            } catch {
                guard files.site is RemoteSite, let problem = files.site.problem else {
                    throw error
                }
                // If the server must move, its id must not exist on two hosts.
                guard !wanted.servers.contains(where: { $0.id == id.number }) else { throw error }
                // The committed configuration no longer contains the server, so the change need not
                // wait for its host.
                tell(
                    "server \(id) has left the ensemble, but its host cannot be reached "
                        + "(\(problem)). Its files are still there, and it may still run: when "
                        + "\(server.host) is back, stop it there and remove \(files.path)")
            }
        }
        try folder.putAside(id.number, version: version)
        record.servers.removeAll { $0.id == id.number }
        try folder.save(record)
    }

    func strangers(in committed: Membership) -> [ServerID] {
        let known = (record.servers + wanted.servers).map(\.id)
        return committed.members.map(\.id).filter { !known.contains($0.number) }
    }

    /// Updates the record from the committed configuration, so that the next command finds every
    /// server at its address.
    func keep(_ view: EnsembleView) throws {
        // Otherwise the change would create an ensemble again, empty, that another command has
        // purged.
        guard !folder.isGone else { throw folder.removal }
        guard try !isRecorded || folder.loadWanted() != nil else {
            throw LauncherError(
                "another command has given up the change of \(folder.name): \(folder.path)/wanted "
                    + "is gone. Type: aviary plan \(folder.specFile ?? "SPEC")")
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
