// One pass: observe the ensemble, let the planner choose a step, perform it.

package import AviaryRecords
import Configuration
package import EnsemblePlan
import Messages

/// Brings a running ensemble to its desired state.
///
/// It does no I/O of its own, so tests and the simulator run it as the launcher does. Its memory only
/// counts time and attempts: after an interruption at any moment, a new reconciler goes on.
package final class Reconciler {
    package enum PassResult: Equatable {
        /// The ensemble has its desired state, with this version of the members.
        case done(version: Int64)
        case again(afterMilliseconds: Int)
    }

    /// Seconds with a leader and without a session, after which the launcher counts as locked out.
    private static let sessionTimeout = 5.0
    /// The change fails when the same step was done this many times without lasting effect.
    private static let repetitionCountMax = 10

    let runtime: any ServerRuntime
    let store: any EnsembleStore
    let session: any AdminSession
    let clock: any LauncherClock
    let settings: ChangeSettings
    var goal: ChangeGoal

    /// The number of steps that have begun.
    package private(set) var stepCount = 0
    /// Whether a step is done; from then on, the change can no longer be refused as a whole.
    private(set) var hasBegun = false
    /// Whether a step is done that did more than bring a member back.
    private var hasChanged = false
    private(set) var down = DownMembers()
    /// The connections of applications that the change has dropped.
    package private(set) var drops = DropCount()
    var clients = ClientChecks()
    /// When the last restart began, and the connections that applications had then.
    var lastRestart: (time: Double, connections: Int)?
    var handOverCount = 0
    var startCounts: [ServerID: Int] = [:]
    private var lostHosts: Set<ServerID> = []
    private var isSaved = false
    private var awaited: (step: ChangeStep, since: Double)?
    /// The steps that have been awaited since the last one was done, and when the latest was first.
    private var waits: (steps: [ChangeStep], since: Double) = ([], 0)
    /// The steps of this round that are done.
    private var done: [ChangeStep] = []
    /// Since when the servers have had a leader, and the launcher no session.
    private var sessionlessSince: Double?

    package init(
        to members: Membership, runtime: any ServerRuntime, store: any EnsembleStore,
        session: any AdminSession, clock: any LauncherClock, settings: ChangeSettings
    ) {
        (self.runtime, self.store, self.session) = (runtime, store, session)
        (self.clock, self.settings) = (clock, settings)
        goal = ChangeGoal(members: members, isOutageAccepted: settings.isOutageAccepted)
        goal.absent = settings.absent
    }

    /// Makes passes until the ensemble has its desired state; returns the version of its members.
    package func run() async throws -> Int64 {
        while true {
            switch try await pass() {
            case .done(let version): return version
            case .again(let pause): if pause > 0 { await clock.sleep(milliseconds: pause) }
            }
        }
    }

    /// Makes one pass.
    ///
    /// - Throws: A `ChangeFailure`, or an error of the store.
    package func pass() async throws -> PassResult {
        // After an interruption, the change still counts as complete if no step is left.
        let isInterrupted = settings.isInterrupted()
        if isInterrupted, stepCount == 0 || awaited != nil { throw ChangeFailure.interrupted }
        let view = await observe()
        try await store.record(view)
        try checkAccess(view)
        drops.observe(view)
        down.observe(view)
        goal.absent = settings.absent.union(down.leftBehind.keys)
        let adapted = runtime.adapted(goal, to: view)
        let decision = ChangePlanner.decide(view, adapted)
        let isLastRound = adapted.laterRounds.isEmpty
        if isInterrupted, decision != .done || !isLastRound { throw ChangeFailure.interrupted }
        if !decision.goesOn(from: view) {
            clients.failingSince = nil
        } else if try await !areClientsServed(view, adapted) {
            return .again(afterMilliseconds: 100)
        }
        switch decision {
        case .done where !isLastRound:
            guard try await runtime.beginNextRound() else { return .again(afterMilliseconds: 100) }
            (handOverCount, startCounts, done) = (0, [:], [])
            return .again(afterMilliseconds: 0)
        case .done:
            try await finish(view)
            return .done(version: view.committed?.version ?? 0)
        case .blocked(let reason, let advice):
            throw try await refusal(ChangePlan.Obstacle(reason: reason, advice: advice))
        case .step(.restart) where areClientsMoving(view): return .again(afterMilliseconds: 20)
        case .step(let step):
            if view.isChange(step), let obstacle = await obstacle(view, adapted) {
                throw try await refusal(obstacle)
            }
            if view.isChange(step) { await noteClients(before: view) }
            do { return try await take(step, view) } catch {
                guard let id = step.server, isLeftBehind(after: error, step, view) else {
                    guard await hasLostHost(in: step, view) else { throw error }
                    return .again(afterMilliseconds: 0)
                }
                await goOn(without: id, after: error)
                return .again(afterMilliseconds: 0)
            }
        }
    }

    /// Returns what would stop the change later.
    ///
    /// A plan with a known obstacle takes no step.
    private func obstacle(_ view: EnsembleView, _ goal: ChangeGoal) async -> ChangePlan.Obstacle? {
        let isFirst = !hasChanged && !ChangeMutant.obstacleIgnored.isOn
        if isFirst, let obstacle = ChangePlan.make(view, goal)?.obstacle { return obstacle }
        return ChangeMutant.addressUnproved.isOn ? nil : await runtime.obstacle(view)
    }

    private func refusal(_ obstacle: ChangePlan.Obstacle) async throws -> ChangeFailure {
        // An open change would be carried out by the next command, and would hold up repairs.
        if !hasChanged, !ChangeMutant.refusalKept.isOn { try await store.dropDesired() }
        return .blocked(reason: obstacle.reason, advice: obstacle.advice, hasBegun: hasBegun)
    }

    /// Whether a failed step only tried to bring back a member that the change can do without.
    private func isLeftBehind(after error: any Error, _ step: ChangeStep, _ view: EnsembleView)
        -> Bool
    {
        switch error as? ChangeFailure {
        case .serverFailed?, .stepFailed?: !view.isChange(step) && step.server.map(mayLeave) == true
        default: false
        }
    }

    /// Whether the host of a member has died in a step; the next pass then treats it as dead before.
    private func hasLostHost(in step: ChangeStep, _ view: EnsembleView) async -> Bool {
        guard let id = step.server, view.server(id)?.files != .joiner, step != .startJoiner(id),
            runtime.mayLeaveBehind, !down.unreachable.contains(id), lostHosts.insert(id).inserted,
            await observe().server(id)?.isUnreachable == true
        else { return false }
        (awaited, isSaved) = (nil, false)
        settings.tell(.note("the host of server \(id) has stopped answering"))
        return true
    }

    /// Leaves a member behind, unless its old settings may still bring it back.
    private func goOn(without id: ServerID, after error: any Error) async {
        (awaited, waits.steps) = (nil, [])
        let rollBack =
            if case ChangeFailure.serverFailed(_, _, let done) = error { done } else {
                await runtime.rollBack(id)
            }
        // If it comes back now, the new settings are the cause, and its restart ends the change.
        if case .restored? = rollBack?.result, down.restored.insert(id).inserted { return }
        down.leave(id, because: error)
        settings.tell(
            .note("server \(id) is down and does not come back, so the change goes on without it"))
    }

    func mayLeave(_ id: ServerID) -> Bool {
        runtime.mayLeaveBehind && down.mayLeave(id) && !ChangeMutant.deadServerNeeded.isOn
    }

    /// Returns the steps that would follow from the present state, and changes nothing.
    ///
    /// The plan is nil if no server reports the members.
    package func plan() async -> (plan: ChangePlan?, view: EnsembleView) {
        let view = await observe()
        var goal = runtime.adapted(goal, to: view)
        let whole = ChangePlan.make(view, goal)
        if runtime.mayLeaveBehind {
            goal.absent.formUnion(view.servers.filter(\.isUnreachable).map(\.id))
        }
        guard var plan = ChangePlan.make(view, goal), !plan.entries.isEmpty || plan.obstacle != nil
        else { return (whole, view) }
        if plan.obstacle == nil { plan.obstacle = await runtime.obstacle(view) }
        return (plan, view)
    }

    /// Observes the members and the servers.
    package func observe() async -> EnsembleView {
        let committed = await session.committed()
        var view = await runtime.observe(committed: committed)
        view.confirmedVersion = session.confirmedVersion
        guard committed == nil, view.committed != nil, view.leader != nil else {
            sessionlessSince = nil
            return view
        }
        let since = sessionlessSince ?? clock.now
        sessionlessSince = since
        if session.isLoginRefused {
            view.lockout = .loginRefused
        } else if clock.now - since > min(Reconciler.sessionTimeout, settings.timeout / 2) {
            view.lockout = .noSession
        }
        return view
    }

    /// Throws if the ensemble has unrecorded members that must stay, or locks the launcher out.
    private func checkAccess(_ view: EnsembleView) throws(ChangeFailure) {
        if let leaving = settings.unrecordedLeaving, let committed = view.committed,
            let id = store.strangers(in: committed).first(where: { !leaving.contains($0.number) })
        {
            throw .stranger(id)
        }
        if view.committed == nil, view.leader != nil, session.isLoginRefused, stepCount == 0 {
            throw .lockedOut
        }
    }

    private func take(_ step: ChangeStep, _ view: EnsembleView) async throws -> PassResult {
        let begun = clock.now
        // A change that is refused at once is not kept.
        if !isSaved { try await store.saveDesired() }
        isSaved = true
        if awaited?.step != step {
            if let awaited { settings.tell(.ended(awaited.step, seconds: begun - awaited.since)) }
            let isLed = view.committed != nil && view.leader != nil
            // A server that is slow to answer would make a wait look like the loss of the quorum.
            var margin = isLed ? ChangePlan.margin(of: step, view) : nil
            if case .awaitSync = step, margin?.mayFail == nil { margin = nil }
            settings.tell(.began(step, margin, view.reasons(for: step)))
            awaited = (step, begun)
            stepCount += 1
        }
        guard try await perform(step, view) else {
            // A server that comes and goes lets two waits take turns. That gives them no more time.
            if ChangeMutant.waitsTakeTurns.isOn { waits.steps.removeAll { $0 != step } }
            if !waits.steps.contains(step) { waits = (waits.steps + [step], begun) }
            guard clock.now - waits.since < settings.timeout else {
                throw await giveUp(step, .timeout(seconds: settings.timeout))
            }
            settings.tell(.awaiting(step, lag: step.server.flatMap { view.server($0)?.lag }))
            return .again(afterMilliseconds: 20)
        }
        (hasBegun, waits.steps) = (true, [])
        hasChanged = hasChanged || view.isChange(step)
        if case .change(let member) = step {
            down.retry(member.id)
            startCounts[member.id] = nil
        }
        drops.performed(step, view)
        clients.performed(step, view)
        session.forgetRefusals()
        settings.tell(.ended(step, seconds: clock.now - begun))
        awaited = nil
        // Each server that leaves needs a confirmation of its own.
        if step.isReconfiguration { done.removeAll { $0 == .confirm } }
        done.append(step)
        let count = done.count { $0 == step }
        guard count < Reconciler.repetitionCountMax else {
            throw await giveUp(step, .attempts(count))
        }
        return .again(afterMilliseconds: 0)
    }

    /// Ends the change at a step that has reached its limit.
    private func giveUp(_ step: ChangeStep, _ limit: ChangeFailure.Limit) async -> ChangeFailure {
        switch step {
        case .start(let id), .startJoiner(let id), .awaitSync(let id):
            await rollBack(id, because: .notUpToDate(limit))
        default:
            .stepLate(
                step, limit,
                session.isLoginRefused ? .loginRefused : sessionlessSince == nil ? .open : .missing)
        }
    }

    /// Gives a server that does not come back its old settings, and ends the change.
    ///
    /// No other server is touched, and the desired state stays saved: the user continues the change or
    /// abandons it.
    func rollBack(_ id: ServerID, because cause: ChangeFailure.Cause) async -> ChangeFailure {
        .serverFailed(id, cause, await runtime.rollBack(id))
    }

    private func finish(_ view: EnsembleView) async throws {
        if let awaited { settings.tell(.ended(awaited.step, seconds: clock.now - awaited.since)) }
        try await store.finish()
        for (id, failure) in down.leftBehind.sorted(by: { $0.key < $1.key }) {
            // Then the start of this server was all that there was to do.
            guard hasChanged || settings.hasEdits else { throw failure }
            let later: Message =
                view.server(id)?.isElsewhere == true
                ? "it gets the members from the leader" : "this gives it the change: \(run: .apply)"
            settings.tell(
                .note(
                    "Server \(id) is still down: \(run: .doctor) says why. When it is back, \(later)"
                ))
        }
        for server in view.servers
        where goal.leaves(server) && server.isStoppedOnPurpose && down.leftBehind[server.id] == nil
        {
            settings.tell(
                .note(
                    "Server \(server.id) stays stopped, as you stopped it. Start it: "
                        ++ "\(run: .start, server.id)"))
        }
    }
}

extension ChangeDecision {
    /// Whether it ends the change, or touches a further server.
    fileprivate func goesOn(from view: EnsembleView) -> Bool {
        if case .step(let step) = self { view.isChange(step) } else { self == .done }
    }
}
