// Carries out a change: observes the ensemble, decides on one step, performs it, and starts over.

internal import AviaryClient
internal import AviaryRecords
internal import Configuration
package import EnsemblePlan
package import Ensembles
import Messages
internal import ServerHosts
internal import ServerProbes
package import Specs
internal import Storage
import SystemCalls

/// Brings a running ensemble to its desired state.
///
/// The applier saves nothing except the desired spec. After an interruption, the next run observes
/// the ensemble again and so finds the steps that are left.
package final class ChangeApplier {
    /// The most hand-overs in one change.
    ///
    /// Each needs a successor that keeps up at that moment.
    private static let handOverCountMax = 5
    /// Seconds that a plan waits until a serving server reports the committed configuration.
    private static let planPatience = 10.0
    /// Seconds with a leader and without a session, after which the launcher counts as locked out.
    private static let sessionPatience = 5.0

    private let runtime: any ChangeRuntime
    private var goal: ChangeGoal
    private let settings: Settings
    private let session: EnsembleSession
    private var confirmedVersion: Int64?
    /// Since when the servers have had a leader, and the launcher no session.
    private var sessionlessSince: Double?
    private var stepCount = 0
    private var handOverCount = 0
    /// Whether a step is done.
    ///
    /// From then on, the change can no longer be refused as a whole.
    private var hasBegun = false
    private var awaited: (step: ChangeStep, since: Double)?
    /// Measures what clients experience; nil before the change begins.
    private var probe: ClientProbe?
    /// The step that was done last, and how many times in a row it was done.
    private var repeated: (step: ChangeStep, count: Int)?
    /// The change fails when the same step was done this many times in a row without effect.
    private static let repetitionCountMax = 10

    /// Creates a change of the ensemble in `folder`, whose servers the launcher runs.
    package convenience init(
        _ folder: EnsembleFolder, to wanted: EnsembleSpec, binary: String, _ settings: Settings,
        holding lock: HeldChangeLock? = nil
    ) throws {
        let runtime = try ManagedRuntime(folder, to: wanted, binary: binary, holding: lock) {
            settings.tell(.note($0))
        }
        try self.init(runtime, to: wanted, settings)
    }

    /// Creates a change of an ensemble whose servers another tool starts and stops.
    ///
    /// `authentication` is the `user:password` that may change the members; nil if everyone may.
    package convenience init(
        externalTo wanted: EnsembleSpec, authentication: String?, _ settings: Settings
    ) throws {
        let credential = authentication.map { OperatorCredential(authentication: $0) }
        let runtime = try ExternalRuntime(wanted, credential, spec: settings.specFile) {
            settings.tell(.note($0))
        }
        try self.init(runtime, to: wanted, settings)
    }

    /// Creates a rolling restart of servers that another tool has started.
    ///
    /// Nothing else is changed. `authentication` is the `user:password` that may name another
    /// leader. Without it, the leader restarts while it leads.
    package convenience init(
        _ roll: ExternalRoll, authentication: String?, _ settings: Settings
    ) throws {
        let credential = authentication.map { OperatorCredential(authentication: $0) }
        let runtime = try ExternalRuntime(
            roll.spec, credential, rolling: roll, spec: settings.specFile
        ) {
            settings.tell(.note($0))
        }
        roll.prepare(settings)
        try self.init(runtime, to: roll.spec, settings)
    }

    init(
        _ runtime: any ChangeRuntime, to wanted: EnsembleSpec, _ settings: Settings
    ) throws {
        self.runtime = runtime
        self.settings = settings
        goal = ChangeGoal(
            members: try wanted.membership(), isOutageAccepted: settings.isOutageAccepted)
        goal.leavesStopped = settings.leavesStopped
        goal.interimClientPorts = runtime.interimClientPorts
        session = EnsembleSession(runtime.addresses, runtime.credential)
    }

    /// Returns the planned steps; nil if no server reports the committed configuration.
    ///
    /// While any server serves, this asks again for some seconds: on a loaded machine a session
    /// takes time to open.
    package func plan() async throws -> ChangePlan? {
        let begun = MonotonicClock.seconds()
        while true {
            let view = await look()
            let plan = ChangePlan.make(view, runtime.adapted(goal, to: view))
            if plan == nil, session.isLoginRefused {
                throw runtime.loginRefused("the members cannot be read")
            }
            let isLate = MonotonicClock.seconds() - begun > ChangeApplier.planPatience
            if plan != nil || isLate || view.servers.allSatisfy({ $0.mode == nil }) {
                await session.close()
                return plan
            }
            MonotonicClock.sleep(milliseconds: 20)
        }
    }

    /// Carries out the change.
    ///
    /// - Throws: ``ChangeInterrupted``, or an error with the reason and the command to type.
    package func apply() async throws -> ChangeReport {
        do { try runtime.begin() } catch is Interruption {
            throw ChangeInterrupted(probe: ProbeReport())
        }
        defer { runtime.end() }
        let begun = MonotonicClock.seconds()
        let probe = ClientProbe(runtime.addresses, runtime.credential)
        self.probe = probe
        let lead = runtime.watchLead { probe.aviaryLeads() }
        defer { lead?.end() }
        do {
            let version = try await run()
            await session.close()
            let seconds = MonotonicClock.seconds() - begun
            // A short change can end before the first write.
            if stepCount > 0, !session.isLoginRefused {
                probe.awaitFirstAnswer(seconds: settings.patience, unless: settings.isInterrupted)
            }
            let felt = await probe.end()
            return ChangeReport(
                stepCount: stepCount, seconds: seconds, version: version, probe: felt,
                failure: stepCount > 0 && felt.isUnanswered ? unproven : nil)
        } catch {
            await session.close()
            let felt = await probe.end()
            if error is Interruption { throw ChangeInterrupted(probe: felt) }
            settings.tell(.note(felt.summary))
            throw error
        }
    }

    /// The message for a change whose test client has written nothing.
    private var unproven: String {
        let what =
            "all steps are done, but the test client could not write, so clients may get no "
            + "answers"
        return session.isLoginRefused
            ? "\(what): \(RefusedLogin.reason). Check with a client that has a login"
            : "\(what). Type: \(runtime.status)"
    }

    /// Thrown when the change is interrupted between two steps, or in a step that waits for the
    /// operator.
    struct Interruption: Error {}

    private func run() async throws -> Int64 {
        while true {
            // After an interruption, the change still counts as complete if no step is left.
            let isInterrupted = settings.isInterrupted()
            if isInterrupted, stepCount == 0 || awaited != nil { throw Interruption() }
            let view = await look()
            try runtime.keep(view)
            try checkStrangers(view)
            if view.committed == nil, view.leader != nil, session.isLoginRefused, stepCount == 0 {
                throw runtime.loginRefused("nothing was changed")
            }
            let decision = ChangePlanner.decide(view, runtime.adapted(goal, to: view))
            if isInterrupted, decision != .done { throw Interruption() }
            switch decision {
            case .done: return try await finish(view)
            case .blocked(let reason, let advice):
                if !hasBegun { try runtime.dropDesired() }
                let extent = hasBegun ? "" : "Nothing was changed. "
                throw LauncherError(
                    .failed, "\(reason). \(extent)Type: \(advice)\(runtime.leftover)")
            case .step(let step): try await take(step, view)
            }
        }
    }

    /// Throws if the ensemble has unrecorded members that the verb does not remove.
    ///
    /// Verbs that edit the record say nothing about such members.
    private func checkStrangers(_ view: EnsembleView) throws {
        guard let leaving = settings.unrecordedLeaving, let committed = view.committed else {
            return
        }
        let all = runtime.strangers(in: committed).filter { !leaving.contains($0.number) }
        guard let stranger = all.first else { return }
        throw LauncherError(
            "The ensemble has a server \(stranger) that aviary did not start. Nothing was changed. "
                + "To remove it: aviary remove \(stranger). To keep it: add it to your spec, then "
                + "type: aviary apply \(settings.specFile)"
        )
    }

    /// Observes the servers and the committed configuration.
    private func look() async -> EnsembleView {
        ProcessEnding.reap()
        let committed = await session.committed()
        var view = runtime.look(committed: committed, confirmed: confirmedVersion)
        guard committed == nil, view.committed != nil, view.leader != nil else {
            sessionlessSince = nil
            return view
        }
        let now = MonotonicClock.seconds()
        let since = sessionlessSince ?? now
        sessionlessSince = since
        if session.isLoginRefused {
            view.lockout = .loginRefused
        } else if now - since > min(ChangeApplier.sessionPatience, settings.patience / 2) {
            view.lockout = .noSession
        }
        return view
    }

    private func take(_ step: ChangeStep, _ view: EnsembleView) async throws {
        let begun = MonotonicClock.seconds()
        // Save the desired state only after the first decision: a change that is refused at once is
        // not kept.
        if stepCount == 0 { try runtime.saveDesired() }
        if awaited?.step != step {
            if let awaited { settings.tell(.ended(awaited.step, seconds: begun - awaited.since)) }
            let isLed = view.committed != nil && view.leader != nil
            settings.tell(
                .began(
                    step, isLed ? ChangePlan.margin(of: step, view) : nil,
                    view.reasons(for: step)))
            awaited = (step, begun)
            stepCount += 1
            probe?.began(step)
        }
        let isDone: Bool
        do { isDone = try await perform(step, view) } catch let error as LauncherError {
            // If a server could not even be started, nothing has changed, and the next change must not
            // repeat this one.
            switch step {
            case .start, .startJoiner:
                if !hasBegun, stepCount == 1 {
                    try runtime.dropDesired()
                    throw error
                }
            default: break
            }
            // The open steps stay on record. Say so, unless the message already names `aviary
            // apply`.
            let isSaid = error.description.contains("aviary apply")
            throw isSaid ? error : error.adding(runtime.leftover)
        }
        guard !isDone else {
            hasBegun = true
            session.forgetRefusals()
            settings.tell(.ended(step, seconds: MonotonicClock.seconds() - begun))
            awaited = nil
            let count = repeated?.step == step ? (repeated?.count ?? 0) + 1 : 1
            repeated = (step, count)
            guard count < ChangeApplier.repetitionCountMax else {
                throw late(step, "although it was tried \(count) times")
            }
            return
        }
        guard let since = awaited?.since, MonotonicClock.seconds() - since < settings.patience
        else { throw late(step) }
        settings.tell(.awaiting(step, lag: step.server.flatMap { view.server($0)?.lag }))
        MonotonicClock.sleep(milliseconds: 20)
    }

    // MARK: Steps

    /// Performs a step; returns false if the change must wait for it.
    private func perform(_ step: ChangeStep, _ view: EnsembleView) async throws -> Bool {
        switch step {
        case .awaitQuorum, .awaitSync: return false
        case .start, .startJoiner, .stop, .retire, .restart: return try runtime.perform(step, view)
        case .add, .change, .remove, .replaceAll:
            return try await reconfigure(step, view)
        case .handOver(_, let successor):
            await handOver(to: successor, view)
            return true
        case .confirm:
            do { try await session.confirm() } catch { return false }
            confirmedVersion = view.committed?.version
            return true
        }
    }

    /// Hands leadership to another server; if that is impossible, the leader restarts while it
    /// leads.
    private func handOver(to successor: ServerID, _ view: EnsembleView) async {
        handOverCount += 1
        var isTaken: Bool?
        do throws(ZooKeeperError) {
            isTaken = try await session.handOver(
                to: successor, version: view.committed?.version ?? 0)
        } catch {
            // Without permission a retry is useless. After other errors a retry can succeed.
            if error.code == .noAuth, view.servers.contains(where: \.isOperatorUnknown) {
                // Connect again: a server that restarted with the new digest accepts the
                // credential.
                await session.close()
            } else if error.code.isRefusedLogin {
                isTaken = false
                settings.tell(.note("the leader restarts while it leads: \(RefusedLogin.reason)"))
            } else if [.noAuth, .reconfigDisabled, .unimplemented].contains(error.code) {
                isTaken = false
                settings.tell(
                    .note(
                        "the leader restarts while it leads, so clients wait a little longer: "
                            + "\(runtime.refused(error.code, .confirm))"
                    ))
            }
        }
        // Nil: the hand-over was not possible at this moment.
        if isTaken == false || handOverCount >= ChangeApplier.handOverCountMax {
            goal.handsOver = false
        }
        let begun = MonotonicClock.seconds()
        while isTaken == true, MonotonicClock.seconds() - begun < 2 {
            if await look().leader != nil { return }
            MonotonicClock.sleep(milliseconds: 10)
        }
    }

    private func reconfigure(_ step: ChangeStep, _ view: EnsembleView) async throws -> Bool {
        let version = view.committed?.version ?? 0
        do throws(ZooKeeperError) {
            if let successor = settings.successor, case .change(let member) = step,
                member.id == view.leader, member.role == .observer, var next = view.committed
            {
                next.members.removeAll { $0.id == member.id }
                next.members.append(member)
                let isTaken = try await session.handOver(
                    to: successor, members: next, version: version)
                if isTaken { return true }
            }
            try await session.reconfigure(step, version: version)
            return true
        } catch {
            switch error.code {
            case .noAuth, .reconfigDisabled, .badArguments, .unimplemented:
                if !hasBegun { try runtime.dropDesired() }
                throw runtime.refused(error.code, step)
            default:
                // The members may have changed, or cannot change yet. The next observation tells.
                return false
            }
        }
    }

    /// Returns the error for a step that takes too long, with the command to type.
    private func late(_ step: ChangeStep, _ limit: String? = nil) -> LauncherError {
        let limit = limit ?? "after \(Int(settings.patience)) s"
        switch step {
        case .start(let id), .startJoiner(let id), .awaitSync(let id):
            return runtime.missing(id, limit)
        case _ where session.isLoginRefused:
            return runtime.loginRefused("could not \(step.text) \(limit)")
        case .awaitQuorum:
            return LauncherError(
                .unreachable,
                "there is no leader \(limit). Type: \(runtime.advice(about: step))")
        default:
            let reason = sessionlessSince == nil ? "" : ": the servers give aviary no session"
            return LauncherError(
                .failed,
                "could not \(step.text) \(limit)\(reason). Type: \(runtime.advice(about: step))")
        }
    }

    /// Records that the change is complete, and returns the version of the committed configuration.
    private func finish(_ view: EnsembleView) async throws -> Int64 {
        if let awaited {
            settings.tell(
                .ended(awaited.step, seconds: MonotonicClock.seconds() - awaited.since))
        }
        try runtime.finish()
        for server in view.servers where goal.leaves(server) {
            settings.tell(
                .note(
                    "Server \(server.id) stays stopped, as you stopped it. Start it: aviary start "
                        + "\(server.id)"))
        }
        return view.committed?.version ?? 0
    }
}
