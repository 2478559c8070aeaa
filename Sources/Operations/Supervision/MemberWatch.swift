import AviaryRecords
import Dispatch
import EnsemblePlan
import Ensembles
import Messages
import Reconciler
import Runtimes
import ServerHosts
import Specs
import SystemCalls

/// Asks the leader about the members, and performs what `RepairPlanner` and `LeaderPreference` decide.
final class MemberWatch {
    private let folder: EnsembleFolder
    private let binary: String
    private let tell: @Sendable (Message) -> Void
    private var planner = RepairPlanner()
    private var preference = LeaderPreference()
    private var leader: Int?
    private var away: [Int] = []
    /// The last complaint, which is not repeated.
    private var complaint: Message?

    init(_ folder: EnsembleFolder, binary: String, tell: @escaping @Sendable (Message) -> Void) {
        (self.folder, self.binary, self.tell) = (folder, binary, tell)
    }

    func pass() async {
        do {
            let ensemble = try ManagedEnsemble(folder)
            let spec = ensemble.spec
            guard spec.repair != nil || spec.servers.contains(where: { $0.priority != nil }) else {
                return
            }
            let seen = situation(of: ensemble)
            if let rules = spec.repair { try await repair(ensemble, rules, seen) }
            try await preferLeader(of: ensemble, seen)
        } catch is ChangeInterrupted {
            return
        } catch {
            let message = LauncherError(describing: error).message
            if message != complaint { tell(message) }
            complaint = message
        }
    }

    private func situation(of ensemble: ManagedEnsemble) -> RepairPlanner.Situation {
        let report = ensemble.leaderReport(last: leader)
        leader = report?.leader
        var seen = RepairPlanner.Situation(
            now: MonotonicClock.seconds(), wallTime: WallClock.seconds(),
            members: ensemble.spec.servers.map(\.id), report: report)
        let missing = seen.members.filter { report?.present.contains($0) == false }
        seen.excused = Set(
            missing.filter { ensemble.state.holds[$0] != nil } + ensemble.serving(among: missing))
        seen.isLocked = ensemble.isChangingHere
        seen.openGoal = ensemble.state.openGoal
        seen.ledger = ensemble.state.repairs
        return seen
    }

    // MARK: Repair

    private func repair(
        _ ensemble: ManagedEnsemble, _ rules: RepairSpec, _ seen: RepairPlanner.Situation
    ) async throws {
        let decision = planner.decide(
            seen, waitingTime: Double(rules.waitingTime), budget: rules.budget)
        switch decision {
        case .rest:
            for id in away where seen.report?.present.contains(id) == true {
                tell("server \(id) is back, and needs no repair")
                (away, complaint) = (away.filter { $0 != id }, nil)
            }
        case .held(let ids):
            away = []
            throw LauncherError(
                "server \(ids[0]) is away, and is not replaced while a change is unfinished. To finish "
                    ++ "it: \(run: .apply). To give it up: \(run: .apply, "--abandon")")
        case .wait(let ids):
            complaint = nil
            for id in ids where !away.contains(id) {
                tell(
                    "the leader has lost server \(id). If it stays away for \(rules.waitingTime) s, aviary replaces it"
                )
                // The first connection copies the program, which takes its time.
                let spares = try DesiredState(folder).spares(for: id).map {
                    host(of: $0, ensemble.spec)
                }
                DispatchQueue(label: "spares").async { for spare in spares { spare.connect() } }
            }
            away = ids
        case .replace(let ids) where !ids.contains(where: { isLost($0, of: ensemble, rules) }):
            break
        case .replace, .resume, .giveUp:
            let lock = try ChangeLock(folder, for: ChangeLock.repair)
            defer { lock.release() }
            // A person may have been faster.
            let now = try folder.state
            guard now.spec == ensemble.spec, now.openGoal == seen.openGoal,
                now.repairs == seen.ledger
            else { return }
            try await perform(decision, ensemble, rules, seen, lock)
        }
    }

    /// Whether the server's host shows no reason why it is away.
    ///
    /// A process that has just started gets the whole waiting time.
    private func isLost(_ id: Int, of ensemble: ManagedEnsemble, _ rules: RepairSpec) -> Bool {
        guard let server = ensemble.servers.first(where: { $0.server.id == id }),
            !server.isStoppedOnPurpose
        else { return false }
        let usage = ServerProcess(server).pid.flatMap { server.host.usage(of: server, $0) }
        return usage?.ageSeconds ?? .infinity >= Double(rules.waitingTime)
    }

    private func perform(
        _ decision: RepairPlanner.Decision, _ ensemble: ManagedEnsemble, _ rules: RepairSpec,
        _ seen: RepairPlanner.Situation, _ lock: ChangeLock
    ) async throws {
        var (desired, ledger) = (try DesiredState(folder), seen.ledger)
        if case .giveUp(let id) = decision {
            return try stop(
                ledger,
                "server \(id) stays away, and the budget of \(rules.budget) a day is used up")
        }
        var what = "the replacement that another supervisor has begun"
        if case .replace(let ids) = decision {
            let holds = try folder.state.holds
            let lost = ids.filter { holds[$0] == nil && isLost($0, of: ensemble, rules) }
            guard !lost.isEmpty else { return }
            what =
                try replace(
                    oneOf: lost, ensemble, present: seen.report?.present ?? [], in: &desired)
                + ", because the leader has not heard it for \(rules.waitingTime) s"
            ledger.begin(EnsembleState.goal(desired.spec), now: seen.wallTime)
            try folder.store.update { $0.repairs = ledger }
        }
        tell("repair begins: \(what)")
        var settings = ChangeSettings()
        // A new server must copy all data in this time.
        settings.timeout = max(60, Double(rules.waitingTime))
        settings.absent = Set(
            seen.members.filter { seen.report?.present.contains($0) == false }.map {
                ServerID(Int64($0))
            })
        settings.isInterrupted = { [folder] in
            do { return try Task.isCancelled || folder.state.repairs.failure != nil } catch {
                return true
            }
        }
        settings.tell = { [tell] in if case .note(let text) = $0 { tell(text) } }
        do {
            let target = ChangeTarget.hosted(folder, binary: binary, lock: lock)
            let report = try await ChangeApplier(target, to: desired.spec, settings).apply()
            if let failure = report.failure { throw LauncherError(failure) }
        } catch  where !(error is ChangeInterrupted) {
            return try stop(ledger, LauncherError(describing: error).description)
        }
        (ledger.goal, away) = (nil, [])
        try folder.store.update { $0.repairs = ledger }
        tell("repair done: \(what). Clients connect to \(desired.spec.connectString)")
    }

    private func stop(_ ledger: RepairLedger, _ reason: String) throws {
        var ledger = ledger
        ledger.failure = reason
        try folder.store.update { $0.repairs = ledger }
        tell("repairs stop: \(reason)")
    }

    /// Edits the desired state, and returns the edit in words.
    private func replace(
        oneOf ids: [Int], _ ensemble: ManagedEnsemble, present: Set<Int>,
        in desired: inout DesiredState
    ) throws -> String {
        for server in ensemble.servers where ids.contains(server.server.id) {
            let id = server.server.id
            // If the server runs, its host may be cut off from the leader, and a new one there would be too.
            if ServerProcess(server).pid == nil, server.host.problem == nil {
                for note in try desired.replace([id]) { tell(Message(note)) }
                return "a new server replaces server \(id) on its host"
            }
            for spare in desired.spares(for: id) {
                let host = host(of: spare, ensemble.spec)
                host.connect()
                guard host.problem == nil else { continue }
                var tried = desired
                try tried.replace(id, on: spare)
                let proof = AddressProof(
                    ensemble.state, from: ensemble.spec, to: tried.spec, serving: present
                ) { _ in }
                if let obstacle = proof.obstacle {
                    tell("the spare host \(spare.host) is not used: \(obstacle.reason)")
                    continue
                }
                desired = tried
                return "a new server on \(spare.host) replaces server \(id)"
            }
        }
        throw LauncherError(
            "server \(ids[0]) stays away, and is not replaced: there is no free spare host that works "
                ++ "and keeps the spread over the zones. Type: \(run: .doctor)")
    }

    private func host(of spare: RepairSpec.Spare, _ spec: EnsembleSpec) -> any ServerHost {
        let server = ServerSpec(
            id: 0, host: spare.host, isObserver: false, ports: Ports(place: 0),
            arePortsChosen: false)
        return Hosts.host(of: server, in: spec, folder: folder.path)
    }

    // MARK: The preferred leader

    private func preferLeader(of ensemble: ManagedEnsemble, _ seen: RepairPlanner.Situation)
        async throws
    {
        let spec = ensemble.spec
        let voters = spec.servers.filter { !$0.isObserver }
        var priorities = voters.reduce(into: [Int: Int]()) { $0[$1.id] = $1.priority ?? 0 }
        let report = seen.isLocked || seen.openGoal != nil ? nil : seen.report
        if let report {
            let preferred = priorities.filter {
                $0.value > priorities[report.leader] ?? 0 && report.present.contains($0.key)
            }
            for id in ensemble.sick(among: Array(preferred.keys)) { priorities[id] = nil }
        }
        guard let id = preference.decide(report, priorities: priorities, now: seen.now) else {
            return
        }
        var settings = ChangeSettings()
        settings.timeout = 10
        let move = try await LeaderMove(.hosted(folder, binary: binary, lock: nil), spec, settings)
            .run(to: id)
        tell(
            "server \(id) leads now, because it has the highest priority and has been steady. "
                ++ "Longest pause: \(Int(move.probe.longestGap * 1000)) ms")
    }
}
