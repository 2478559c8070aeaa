// A runtime, store, session and clock without I/O, for tests of the reconciler.

import AviaryRecords
import Configuration
import EnsemblePlan
import Messages
import Reconciler

/// An ensemble as a value; its servers catch up whenever the reconciler sleeps.
final class FakeEnsemble: ServerRuntime, EnsembleStore, AdminSession, LauncherClock {
    var view: EnsembleView
    /// What was done to servers and members, such as `add 4`.
    private(set) var deeds: [String] = []
    private(set) var isDesiredSaved = false
    private(set) var now = 0.0
    /// A server that does not catch up after a restart.
    var broken: ServerID?
    /// The error of every start.
    var startError: LauncherError?
    /// Servers that cannot start.
    var dead: Set<ServerID> = []
    /// Servers that cannot start at this client port, and how often one has tried that.
    var takenPorts: [ServerID: UInt16] = [:]
    private(set) var startCountAtTakenPorts: [ServerID: Int] = [:]
    /// Whether each server that restarts stays out.
    var areSettingsFatal = false
    /// Whether each server that restarts drops all new clients.
    var areSettingsHarmful = false
    var harmed: Set<ServerID> = []
    /// The client ports that a firewall blocks.
    var blockedPorts: Set<UInt16> = []
    /// Whether the launcher reaches no client port, whatever clients do.
    var isLauncherCutOff = false
    /// The server whose host dies after this many deeds.
    var dying: (id: ServerID, deedCount: Int)?
    /// Until when the clients of the last restarted server look for another one.
    private var movingUntil = 0.0
    /// Whether a server has restarted in that time.
    private(set) var hasOutrunClients = false
    /// The fewest servers that could fail after a change of the members; -1 without a quorum.
    private(set) var mayFailMin = Int.max
    var interimClientPorts: [ServerID: UInt16] = [:]
    /// What the checks of new addresses find.
    var fault: ChangePlan.Obstacle?
    /// Changes the servers before each pass.
    var afterSleep: (inout EnsembleView) -> Void = { _ in }
    var afterRollBack: () -> Void = {}
    let mayLeaveBehind = true
    /// The answer to every change of the members.
    var refusal: ErrorCode?
    var confirmedVersion: Int64?
    var isLoginRefused = false

    init(_ view: EnsembleView) { self.view = view }

    /// Returns a reconciler that knows nothing of earlier ones.
    func reconciler(to members: Membership, _ settings: ChangeSettings = .init()) -> Reconciler {
        confirmedVersion = nil
        return Reconciler(
            to: members, runtime: self, store: self, session: self, clock: self, settings: settings)
    }

    @discardableResult
    private func perform(_ step: ChangeStep) -> StepOutcome {
        deeds.append("\(step.name) \(step.server?.number ?? 0)")
        view = view.after(step)
        if step.isReconfiguration { mayFailMin = min(mayFailMin, mayFail) }
        return .done
    }

    /// How many servers may fail; a server that restarts in its place counts.
    var mayFail: Int {
        let running = Set(view.servers.filter(\.isRunning).map(\.id))
        return view.committed.flatMap { QuorumMargin($0, synced: running).mayFail } ?? -1
    }

    /// The members at which no new client can work.
    var shutOut: [ServerID] {
        (view.committed?.members ?? []).filter {
            harmed.contains($0.id) || blockedPorts.contains($0.client?.port ?? 0)
        }.map(\.id)
    }

    func tryClients(at ids: [ServerID], _ view: EnsembleView) -> [ServerID: ClientAccess] {
        ids.reduce(into: [:]) {
            $0[$1] = isLauncherCutOff || shutOut.contains($1) ? .unreached("no answer") : .works
            if harmed.contains($1), !isLauncherCutOff { $0[$1] = .dropped("no session") }
        }
    }

    func serversWithNewSettings(_ view: EnsembleView) -> Set<ServerID> { harmed }

    private func letHostDie() {
        guard let (id, count) = dying, deeds.count >= count else { return }
        dying = nil
        dead.insert(id)
        view.update(id) {
            ($0.isRunning, $0.isUnreachable, $0.isSynced, $0.mode) = (false, true, false, nil)
        }
    }

    func sleep(milliseconds: Int) {
        now += Double(milliseconds) / 1000
        for server in view.servers where server.isRunning && server.id != broken {
            view = view.after(.awaitSync(server.id))
        }
        for server in view.servers where server.connections == 0 && now >= movingUntil {
            view.update(server.id) { $0.connections = 1 }
        }
        afterSleep(&view)
        letHostDie()
    }

    func observe(committed: Membership?) -> EnsembleView { view }
    func adapted(_ goal: ChangeGoal, to view: EnsembleView) -> ChangeGoal {
        var goal = goal
        goal.interimClientPorts = interimClientPorts
        return goal
    }
    func obstacle(_ view: EnsembleView) -> ChangePlan.Obstacle? { fault }
    func start(_ id: ServerID, joining: Membership?, _ view: EnsembleView) throws -> StepOutcome {
        if let startError { throw startError }
        if dead.contains(id) { throw LauncherError("server \(id) is dead") }
        if let port = takenPorts[id], view.committed?.member(id)?.client?.port == port {
            startCountAtTakenPorts[id, default: 0] += 1
            throw LauncherError("port \(Int(port)) is taken")
        }
        return perform(joining == nil ? .start(id) : .startJoiner(id))
    }
    func stop(_ id: ServerID, _ view: EnsembleView) -> StepOutcome { perform(.stop(id)) }
    func restart(_ id: ServerID, _ view: EnsembleView) throws -> StepOutcome {
        letHostDie()
        if dead.contains(id) { throw LauncherError("the connection is lost") }
        if areSettingsFatal { broken = id }
        if areSettingsHarmful { harmed.insert(id) }
        if view.server(id)?.connections != nil {
            (hasOutrunClients, movingUntil) = (hasOutrunClients || now < movingUntil, now + 0.2)
            self.view.update(id) { $0.connections = 0 }
        }
        return perform(.restart(id))
    }
    func retire(_ id: ServerID, _ view: EnsembleView) -> StepOutcome { perform(.retire(id)) }
    func rollBack(_ id: ServerID) -> RollBack? {
        if dead.contains(id) || takenPorts[id] != nil {
            return RollBack(account: "it is dead", result: .unchanged)
        }
        deeds.append("roll-back \(id)")
        harmed.remove(id)
        afterRollBack()
        return RollBack(account: "it ended", result: .restored)
    }

    func committed() -> Membership? { view.committed }
    func reconfigure(_ step: ChangeStep, version: Int64) -> ErrorCode? {
        guard version == view.committed?.version else { return .badVersion }
        if refusal == nil { perform(step) }
        return refusal
    }
    func handOver(to id: ServerID, members: Membership?, version: Int64) -> ErrorCode? {
        if refusal == nil { perform(.handOver(from: view.leader ?? id, to: id)) }
        return refusal
    }
    func confirm(version: Int64?) -> Bool {
        confirmedVersion = version
        return true
    }
    func forgetRefusals() {}
    func close() {}

    func saveDesired() { isDesiredSaved = true }
    func dropDesired() { isDesiredSaved = false }
    func record(_ view: EnsembleView) {}
    func strangers(in committed: Membership) -> [ServerID] { [] }
    func finish() { isDesiredSaved = false }
}
