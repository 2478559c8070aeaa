// Performs one step of the planner, through the runtime or the session.

import AviaryRecords
import Configuration
import EnsemblePlan
import Messages

extension Reconciler {
    /// After this many starts of one server, another start is useless.
    private static let startCountMax = 3
    /// The most hand-overs in one change; each needs a successor that keeps up at that moment.
    private static let handOverCountMax = 5

    /// The seconds in which servers refuse moving sessions, and the longest sleep of a Java client.
    private static let moveTimeout = 7.0

    /// Performs a step; returns false if the change must wait for it.
    func perform(_ step: ChangeStep, _ view: EnsembleView) async throws -> Bool {
        switch step {
        case .awaitQuorum, .awaitSync: false
        case .start(let id): try await start(id, joining: nil, view)
        case .startJoiner(let id): try await start(id, joining: view.committed, view)
        case .stop(let id): try await ask(about: id) { try await runtime.stop(id, view) }
        case .retire(let id): try await ask(about: id) { try await runtime.retire(id, view) }
        case .restart(let id): try await restart(id, view)
        case .reload(let id): try await askFirst(about: id) { try await runtime.reload(id) }
        case .add, .change, .remove, .replaceAll: try await reconfigure(step, view)
        case .handOver(_, let successor): await handOver(to: successor, view)
        case .confirm: await session.confirm(version: view.committed?.version)
        }
    }

    private func start(
        _ id: ServerID, joining: Membership?, _ view: EnsembleView
    ) async throws -> Bool {
        guard startCounts[id, default: 0] < Reconciler.startCountMax else {
            throw await rollBack(id, because: .endedAfterStarts(Reconciler.startCountMax))
        }
        let isDone = try await askFirst(about: id) {
            try await runtime.start(id, joining: joining, view)
        }
        if isDone { startCounts[id, default: 0] += 1 }
        return isDone
    }

    private func restart(_ id: ServerID, _ view: EnsembleView) async throws -> Bool {
        let later = view.serversToAvoid(whileRestarting: id)
        if let failure = await session.steerClients(awayFrom: later) {
            let text = "the write to \(RollNote.path) has failed (\(failure))"
            settings.tell(.note("some clients may reconnect once more: \(text)"))
        }
        // A server that does not know the operator counts the launcher's connections too.
        let isSteered = view.server(id).map { $0.steersClients && !$0.isOperatorUnknown } ?? false
        lastRestart = isSteered ? (clock.now, view.connectionCount) : nil
        return try await ask(about: id) { try await runtime.restart(id, view) }
    }

    /// Whether clients of the last restart may still look for a server.
    ///
    /// With the next restart, servers would refuse them again, until their sessions expire.
    func areClientsMoving(_ view: EnsembleView) -> Bool {
        guard let lastRestart, !ChangeMutant.rollOutrunsClients.isOn else { return false }
        return view.connectionCount < lastRestart.connections
            && clock.now - lastRestart.time < min(Reconciler.moveTimeout, settings.timeout / 2)
    }

    /// Performs an action whose failure changes nothing.
    private func askFirst(
        about id: ServerID, _ action: () async throws -> StepOutcome
    ) async throws -> Bool {
        do {
            return try await ask(about: id, action)
        } catch ChangeFailure.stepFailed(let error) where !hasBegun && !mayLeave(id) {
            // Nothing has changed, and the next change must not repeat this one.
            try await store.dropDesired()
            throw error
        }
    }

    private func ask(
        about id: ServerID, _ action: () async throws -> StepOutcome
    ) async throws -> Bool {
        do {
            switch try await action() {
            case .done: return true
            case .waiting: return false
            case .notStarted(let error): throw await rollBack(id, because: .notStarted(error))
            }
        } catch let error as LauncherError { throw ChangeFailure.stepFailed(error) } catch
            where !(error is ChangeFailure) && mayLeave(id)
        {
            throw ChangeFailure.stepFailed(LauncherError(String(describing: error)))
        }
    }

    private func reconfigure(_ step: ChangeStep, _ view: EnsembleView) async throws -> Bool {
        let version = view.committed?.version ?? 0
        var failure: ErrorCode? = .badArguments
        if let successor = settings.successor, case .change(let member) = step,
            member.id == view.leader, member.role == .observer, var next = view.committed
        {
            next.members.removeAll { $0.id == member.id }
            next.members.append(member)
            failure = await session.handOver(to: successor, members: next, version: version)
        }
        if failure == .badArguments {
            failure = await session.reconfigure(view.request(for: step), version: version)
        }
        guard let failure else { return true }
        // After other errors the members may have changed, or cannot change yet. The next pass tells.
        guard [.noAuth, .reconfigDisabled, .badArguments, .unimplemented].contains(failure) else {
            return false
        }
        if !hasBegun { try await store.dropDesired() }
        throw ChangeFailure.refused(step, failure)
    }

    /// Hands leadership to another server; if that is impossible, the leader restarts while it leads.
    private func handOver(to successor: ServerID, _ view: EnsembleView) async -> Bool {
        handOverCount += 1
        if handOverCount >= Reconciler.handOverCountMax { goal.handsOver = false }
        let version = view.committed?.version ?? 0
        switch await session.handOver(to: successor, members: nil, version: version) {
        case nil:
            let begun = clock.now
            while clock.now - begun < 2, await observe().leader == nil {
                await clock.sleep(milliseconds: 10)
            }
        case .badArguments?: goal.handsOver = false
        case .noAuth? where view.servers.contains(where: \.isOperatorUnknown):
            // A server that has restarted with the new digest accepts the credential.
            await session.close()
        case let code?
        where code.isRefusedLogin || [.noAuth, .reconfigDisabled, .unimplemented].contains(code):
            goal.handsOver = false
            settings.tell(.handOverRefused(code))
        // Another attempt can succeed.
        default: break
        }
        return true
    }
}

extension EnsembleView {
    /// Returns a step in the form that leaders accept: only a whole list may have a member without a client port.
    fileprivate func request(for step: ChangeStep) -> ChangeStep {
        switch step {
        case .add(let member) where member.client == nil,
            .change(let member) where member.client == nil:
            after(step).committed.map(ChangeStep.replaceAll) ?? step
        default: step
        }
    }
}
