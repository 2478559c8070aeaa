import AviaryRecords
import DataHistory
import Ensembles
import Formats
import Messages
import Salvage
import ServerHosts
import ServerProbes
import Specs
import Storage
import SystemCalls

/// Lets an ensemble of the launcher continue from the disks that are left.
///
/// All its servers get the same history. In the place of each lost server starts a new one, if its
/// host can be reached.
struct ManagedRecovery {
    /// The report, with the disks that it is about.
    struct Finding {
        var disks: DisksLeft
        var report: DataLossReport
        /// The text of the report; nil if it has to be made.
        fileprivate var known: DataLossText?

        var text: DataLossText { known ?? DataLossText(report, disks) }
    }

    let found: ManagedEnsemble
    let request: RecoveryRequest
    let output: RecoveryOutput
    /// What an interrupted attempt has noted.
    private let note: RecoveryNote?
    private var folder: EnsembleFolder { found.folder }

    init(_ found: ManagedEnsemble, _ request: RecoveryRequest, _ output: RecoveryOutput) {
        (self.found, self.request, self.output) = (found, request, output)
        note = found.state.recovery?.note.flatMap { RecoveryNote($0) }
    }

    // MARK: Observing

    /// Reads all disks, and decides.
    ///
    /// Servers may run meanwhile.
    func observe() throws -> Finding {
        do { return try examine() } catch let refusal as LostMajority.Refusal {
            throw RecoveryRefusal(problems: [:], request: request, isManaged: true)
                .error(refusal)
        }
    }

    /// Does the same, but passes on that an interrupted recovery was in vain.
    private func examine() throws -> Finding {
        found.servers.connect()
        do { try found.completeRestore() } catch {
            // The disks that are left still show the best history.
            output.note("an interrupted restore cannot be completed: \(error)")
        }
        var disks = DisksLeft(output)
        var inForce: [Membership] = []
        let identities = [found.state.identity, found.state.recovery?.identity].compactMap { $0 }
        for files in found.servers {
            let id = ServerID(Int64(files.server.id))
            if let problem = files.host.problem {
                disks.miss(id, because: problem)
                continue
            }
            do throws(StorageError) {
                if found.state.recovery != nil { try HistorySwitch(.recovery, of: files).settle() }
            } catch {
                disks.miss(id, because: "\(error.path) \(error.message)")
                continue
            }
            disks.add(
                id, DataDirectories(data: files.dataDirectory, dataLog: files.server.dataLogDir),
                in: files.fileSystem, of: identities)
            if let members = files.members { inForce.append(members) }
        }
        // A copy from before an earlier recovery is still one of this ensemble.
        let known = identities + found.state.formerIdentities
        for path in request.copies { try disks.add(copy: path, of: known) }
        for path in found.state.backups where !request.copies.map(Files.absolute).contains(path) {
            disks.tryToAdd(backup: path, of: known)
        }
        if inForce.isEmpty { inForce = [try found.spec.membership()] }
        let answering = answering
        var disaster = LostMajority(
            inForce: inForce, remains: disks.remains, isServing: isServing,
            answering: Set(answering.keys),
            unreachable: Set(hidden.map { ServerID(Int64($0.server.id)) }))
        if found.state.recovery != nil { disaster.attempt = note?.attempt ?? .unknown }
        do throws(LostMajority.Refusal) {
            var report = try disaster.report(without: request.lost)
            if report.isRepeated, note == nil {
                output.note(
                    "an earlier release has begun this recovery. What it has said of missing writes "
                        ++ "still holds")
                let best = disks.remains[report.source]
                report = DataLossReport(
                    source: report.source, last: best.last, time: best.time, isComplete: false)
                report.isRepeated = true
            }
            if let attempt = disaster.attempt, report.isRepeated {
                noteLater(disks, than: &report, attempt)
            }
            return Finding(
                disks: disks, report: report, known: report.isRepeated ? note?.text : nil)
        } catch {
            if case .returned = error { throw error }
            throw RecoveryRefusal(
                problems: disks.problems, request: request, isManaged: true, openPorts: answering
            ).error(error)
        }
    }

    /// Says which servers have come back with writes that the interrupted attempt has not seen.
    private func noteLater(
        _ disks: DisksLeft, than report: inout DataLossReport, _ attempt: LostMajority.Attempt
    ) {
        for (remains, source) in zip(disks.remains, disks.sources)
        where !attempt.hasWritten(remains) && remains.last > report.last {
            report.isComplete = false
            output.note(
                "\(source.name) is back, and has writes up to \(remains.last) that the interrupted "
                    ++ "recovery leaves out. They stay in its data directory, in before-recovery-N")
        }
    }

    /// Whether any server has a leader.
    ///
    /// The others may be unreachable only from this machine.
    private var isServing: Bool {
        found.status().servers.contains { $0.mode != nil && $0.mode != "read-only" }
    }

    /// The servers on hosts that cannot be reached.
    private var hidden: [ServerFolder] { found.servers.filter { $0.host.problem != nil } }

    /// The servers on hosts that cannot be reached by ssh, but that accept connections.
    private var answering: [ServerID: String] {
        OpenPorts.find(
            among: hidden.flatMap { files -> [OpenPorts.Port] in
                let id = ServerID(Int64(files.server.id))
                let election = ProbeAddress(
                    host: files.server.host, port: files.server.ports.election)
                return [(id, files.clientPlace), (id, election)]
            })
    }

    // MARK: Recovering

    /// The report of an interrupted attempt that has only the start left; nil if there is none.
    ///
    /// The record has the new servers already, and not those that were lost.
    var settled: DataLossText? {
        guard let note, note.lost == request.lost, !note.lost.isEmpty,
            !found.spec.servers.contains(where: isLost)
        else { return nil }
        return note.text
    }

    /// Stops the servers that are left, and starts the ensemble from their history.
    ///
    /// Call it while no other command changes the ensemble. `show` is called with the report before
    /// anything is replaced.
    func run(show: (DataLossText) -> Void) throws -> ManagedEnsemble {
        if let settled {
            show(settled)
            return try start(found.spec, after: note?.attempt.report.last ?? .zero)
        }
        let first: Finding
        do { first = try examine() } catch LostMajority.Refusal.returned(let replaced) {
            throw try undo(on: replaced)
        }
        guard first.report.isComplete || request.isLossAccepted else {
            show(first.text)
            throw LauncherError(
                "nothing was changed. To continue without these writes: \(request.acceptingLoss)"
                    as Message)
        }
        let identity = found.state.identity
        let running = found.servers.filter { ServerProcess($0).pid != nil }.map(\.server.id)
        try found.stop(running, restarting: true)
        do {
            // A majority may have come back, and written something.
            let last = running.isEmpty ? first : try observe()
            guard last.report.last == first.report.last,
                last.report.isComplete == first.report.isComplete
            else {
                throw LauncherError("the data has changed at this moment. Type the same again")
            }
            let text = last.text
            show(text)
            return try replace(last, text)
        } catch {
            // Once a server has other data, the former members must not start any more.
            let now = try folder.state
            guard now.recovery == nil, now.identity == identity else { throw error }
            var former = found
            for id in running where (try? former.start(id)) == nil {
                output.note("server \(id) is stopped now. To start it: \(run: .start, id)")
            }
            throw error
        }
    }

    /// Undoes an interrupted recovery, after a majority of the former servers has come back.
    ///
    /// `replaced` have the new history. Returns what the user should do next.
    private func undo(on replaced: [ServerID]) throws -> LauncherError {
        for files in found.servers {
            let id = ServerID(Int64(files.server.id))
            guard files.host.problem == nil else {
                output.note(
                    "the host of server \(id) does not answer. If the server does not start when the "
                        ++ "host is back: \(run: .replace, id)")
                continue
            }
            let hasNewHistory = replaced.contains(id)
            do {
                try HistorySwitch(.recovery, of: files).withdraw(
                    to: found.state.identity, hasNewHistory: hasNewHistory)
            } catch  where !hasNewHistory {
                // One disk that is still lost must not stop a majority.
                output.note("server \(id): \(error). If it does not start: \(run: .replace, id)")
            }
        }
        try UnusedSuccessors(
            folder: folder, last: note?.attempt.report.last ?? .zero, output: output
        )
        .end(with: found.spec)
        try folder.store.update { $0.recovery = nil }
        return LauncherError(
            "servers that were lost are back, and a majority has every acknowledged write. The "
                ++ "interrupted recovery was undone. Start the servers: "
                ++ "\(run: .up, "--ensemble", folder.name)")
    }

    private func replace(
        _ finding: Finding, _ text: DataLossText
    ) throws -> ManagedEnsemble {
        let (report, source) = (finding.report, finding.disks.sources[finding.report.source])
        let best = finding.disks.remains[report.source]
        guard let snapshot = best.snapshot else {
            throw LauncherError("\(source.name) has no snapshot")
        }
        let now = WallClock.milliseconds()
        let restored = RestoredEpochs(in: request.home, at: now)
        let history = try Continuation(
            source.place, from: snapshot, to: best.last, after: finding.disks.latestEpoch,
            endedSessions: report.endsSessions ? best.sessions : [],
            at: now, reachesAllServers: true, epochOfOthers: restored.latest,
            revoked: found.state.revoked)
        restored.rememberIfPossible(history.nextEpoch, output)
        // The steps of an interrupted change are for members that are gone.
        try folder.store.update { $0.wanted = nil }
        let (spec, notes) = try nextSpec()
        for note in notes { output.note("\(note)") }
        try UnusedSuccessors(folder: folder, last: best.last, output: output).begin(
            spec, after: found.spec)
        let servers = ServerFolder.all(of: spec, in: folder.path)
        // Docker and systemd would start a crashed server again while it gets other data.
        found.dismantle()
        try folder.store.update { $0.hasCopies = true }
        for server in servers { try server.setOwner() }
        try HistorySwitch.prepare(servers.map { HistorySwitch(.recovery, of: $0) }, history.write)
        let begun = try folder.store.update { $0.beginRecovery(noting: noted(finding, text).line) }
        guard let identity = begun.recovery?.identity else { throw folder.removal }
        for files in servers {
            try HistorySwitch(.recovery, of: files).complete(as: identity)
            try files.forgetMembers()
        }
        try folder.store.update { $0.hasCopies = false }
        try found.forgetRestore()
        try retireLost(at: best.last)
        try folder.store.update { $0.spec = spec }
        return try start(spec, after: report.last)
    }

    /// Returns what the next attempt has to know if this one is interrupted.
    private func noted(_ finding: Finding, _ text: DataLossText) -> RecoveryNote {
        var options = RecoveryRequest.option(lost: request.lost)
        options += request.copies.flatMap { ["--also", ShellWord.quoted(Files.absolute($0))] }
        if request.isLossAccepted { options.append("--accept-loss") }
        // The first attempt knows the epoch after which all new data begins.
        let first = note?.attempt ?? (finding.report.isRepeated ? .unknown : nil)
        return RecoveryNote(
            lost: request.lost, options: options.joined(separator: " "),
            attempt: LostMajority.Attempt(
                report: finding.report,
                latestEpoch: first?.latestEpoch ?? finding.disks.latestEpoch),
            text: text)
    }

    /// Ends the recovery after all servers have their data, and starts them.
    private func start(
        _ spec: EnsembleSpec, after last: Zxid
    ) throws -> ManagedEnsemble {
        try UnusedSuccessors(folder: folder, last: last, output: output).end(with: spec)
        try folder.store.update { $0.finishRecovery() }
        var next = try ManagedEnsemble(spec, in: folder, binary: found.binary)
        do {
            _ = try next.start()
            return next
        } catch {
            throw LauncherError(
                "all servers have their data again, but they do not start: "
                    ++ "\(LauncherError(describing: error)). When that is "
                    ++ "solved, do not recover again. Type: \(run: .up, "--ensemble", folder.name)")
        }
    }

    /// Returns the spec with new servers in the places of the lost ones, at the same ports.
    private func nextSpec() throws -> (spec: EnsembleSpec, notes: [String]) {
        let lost = found.spec.servers.filter(isLost)
        let replaceable = lost.filter { host(of: $0).problem == nil }
        var desired = try DesiredState(folder)
        let known = Set(desired.spec.servers.map(\.id))
        let notes = try desired.replace(replaceable.map(\.id))
        var spec = found.spec
        spec.servers.removeAll(where: isLost)
        let new = desired.spec.servers.filter { !known.contains($0.id) }
        for (former, server) in zip(replaceable, new) {
            var server = server
            server.ports = former.ports
            spec.servers.append(server)
        }
        spec.servers.sort { $0.id < $1.id }
        if spec.servers.allSatisfy(\.isObserver) {
            for index in spec.servers.indices { spec.servers[index].isObserver = false }
        }
        return (spec, notes)
    }

    /// Puts the files of the lost servers aside, so that no command starts them.
    private func retireLost(at last: Zxid) throws {
        for server in found.spec.servers where isLost(server) {
            try folder.store.update { $0.rememberFormer(server) }
            try putAside(server, at: last)
        }
    }

    private func putAside(_ server: ServerSpec, at last: Zxid) throws {
        let files = ServerFolder(server, of: found.spec, in: folder.path)
        if files.host.problem == nil {
            try files.putAside(version: last.rawValue)
        } else {
            try folder.store.update { $0.leftovers.insert(server.id) }
        }
        try folder.store.putAside(
            server: server.id, version: last.rawValue, isRemote: files.host.isRemote)
    }

    private func isLost(_ server: ServerSpec) -> Bool {
        request.lost.contains(ServerID(Int64(server.id)))
    }

    private func host(of server: ServerSpec) -> any ServerHost {
        ServerFolder(server, of: found.spec, in: folder.path).host
    }
}

extension ServerFolder {
    /// Deletes the lists of the former members, so that the server takes those of the spec.
    fileprivate func forgetMembers() throws {
        for (directory, prefix) in [(path, "zoo.cfg"), (dataDirectory, "zoo.cfg.dynamic.")]
        where try fileSystem.exists(directory) {
            for name in try fileSystem.list(directory) where name.hasPrefix(prefix) {
                try fileSystem.remove("\(directory)/\(name)")
            }
        }
        try hasJoined()
    }
}
