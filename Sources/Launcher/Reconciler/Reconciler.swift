// One pass: observe the ensemble, let the planner choose a step, perform it.

package import AviaryRecords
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
    /// The change fails when the same step was done this many times in a row without effect.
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
    /// The connections of applications that the change has dropped.
    package private(set) var drops = DropCount()
    var handOverCount = 0
    var startCounts: [ServerID: Int] = [:]
    private var awaited: (step: ChangeStep, since: Double)?
    /// The step that was done last, and how many times in a row.
    private var repeated: (step: ChangeStep, count: Int)?
    /// Since when the servers have had a leader, and the launcher no session.
    private var sessionlessSince: Double?

    package init(
        to members: Membership, runtime: any ServerRuntime, store: any EnsembleStore,
        session: any AdminSession, clock: any LauncherClock, settings: ChangeSettings
    ) {
        (self.runtime, self.store, self.session) = (runtime, store, session)
        (self.clock, self.settings) = (clock, settings)
        goal = ChangeGoal(members: members, isOutageAccepted: settings.isOutageAccepted)
        goal.leavesStopped = settings.leavesStopped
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
        let adapted = runtime.adapted(goal, to: view)
        let decision = ChangePlanner.decide(view, adapted)
        let isLastRound = adapted.laterRounds.isEmpty
        if isInterrupted, decision != .done || !isLastRound { throw ChangeFailure.interrupted }
        switch decision {
        case .done where !isLastRound:
            guard try await runtime.beginNextRound() else { return .again(afterMilliseconds: 100) }
            (handOverCount, startCounts, repeated) = (0, [:], nil)
            return .again(afterMilliseconds: 0)
        case .done:
            try await finish(view)
            return .done(version: view.committed?.version ?? 0)
        case .blocked(let reason, let advice):
            if !hasBegun { try await store.dropDesired() }
            throw ChangeFailure.blocked(reason: reason, advice: advice, hasBegun: hasBegun)
        case .step(let step): return try await take(step, view)
        }
    }

    /// Returns the steps that would follow from the present state, and changes nothing.
    ///
    /// The plan is nil if no server reports the members.
    package func plan() async -> (plan: ChangePlan?, view: EnsembleView) {
        let view = await observe()
        return (ChangePlan.make(view, runtime.adapted(goal, to: view)), view)
    }

    /// Observes the members and the servers.
    func observe() async -> EnsembleView {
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
        if stepCount == 0 { try await store.saveDesired() }
        if awaited?.step != step {
            if let awaited { settings.tell(.ended(awaited.step, seconds: begun - awaited.since)) }
            let isLed = view.committed != nil && view.leader != nil
            let margin = isLed ? ChangePlan.margin(of: step, view) : nil
            settings.tell(.began(step, margin, view.reasons(for: step)))
            awaited = (step, begun)
            stepCount += 1
        }
        guard try await perform(step, view) else {
            guard clock.now - (awaited?.since ?? begun) < settings.timeout else {
                throw await giveUp(step, .timeout(seconds: settings.timeout))
            }
            settings.tell(.awaiting(step, lag: step.server.flatMap { view.server($0)?.lag }))
            return .again(afterMilliseconds: 20)
        }
        hasBegun = true
        drops.performed(step, view)
        session.forgetRefusals()
        settings.tell(.ended(step, seconds: clock.now - begun))
        awaited = nil
        let count = repeated?.step == step ? (repeated?.count ?? 0) + 1 : 1
        repeated = (step, count)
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
        for server in view.servers where goal.leaves(server) && server.isStoppedOnPurpose {
            settings.tell(
                .note(
                    "Server \(server.id) stays stopped, as you stopped it. Start it: "
                        ++ "\(run: .start, server.id)"))
        }
    }
}
