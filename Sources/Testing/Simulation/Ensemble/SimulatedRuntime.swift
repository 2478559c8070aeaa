// The world of the real reconciler in a simulation.

import AviaryRecords
import EnsemblePlan
import Reconciler

/// Shows the reconciler the simulated servers, and notes the step that it takes.
///
/// The simulation performs that step after the pass, so no request has its answer yet. The next
/// observation tells, as it does for the launcher after a lost connection.
final class SimulatedRuntime: ServerRuntime, EnsembleStore, AdminSession, LauncherClock {
    var view = EnsembleView(committed: nil, servers: [])
    /// The step of the last pass.
    var step: ChangeStep?
    var confirmedVersion: Int64?
    let isLoginRefused = false
    /// The simulated operator has no timeout.
    let now = 0.0

    func makeReconciler(to members: Membership, absent: Set<ServerID> = []) -> Reconciler {
        var settings = ChangeSettings()
        settings.isOutageAccepted = true
        settings.absent = absent
        return Reconciler(
            to: members, runtime: self, store: self, session: self, clock: self, settings: settings)
    }

    private func note<Answer>(_ step: ChangeStep, _ answer: Answer) -> Answer {
        self.step = step
        return answer
    }

    func observe(committed: Membership?) -> EnsembleView { view }
    func adapted(_ goal: ChangeGoal, to view: EnsembleView) -> ChangeGoal { goal }
    func start(_ id: ServerID, joining: Membership?, _ view: EnsembleView) -> StepOutcome {
        note(joining == nil ? .start(id) : .startJoiner(id), .done)
    }
    func stop(_ id: ServerID, _ view: EnsembleView) -> StepOutcome { note(.stop(id), .done) }
    func restart(_ id: ServerID, _ view: EnsembleView) -> StepOutcome { note(.restart(id), .done) }
    func retire(_ id: ServerID, _ view: EnsembleView) -> StepOutcome { note(.retire(id), .done) }
    func rollBack(_ id: ServerID) -> RollBack? { nil }

    func committed() -> Membership? { view.committed }
    func reconfigure(_ step: ChangeStep, version: Int64) -> ErrorCode? {
        note(step, .connectionLoss)
    }
    func handOver(to id: ServerID, members: Membership?, version: Int64) -> ErrorCode? {
        note(.handOver(from: view.leader ?? id, to: id), .connectionLoss)
    }
    func confirm(version: Int64?) -> Bool { note(.confirm, false) }
    func forgetRefusals() {}
    func close() {}

    // The operator remembers its goal itself.
    func saveDesired() {}
    func dropDesired() {}
    func record(_ view: EnsembleView) {}
    func strangers(in committed: Membership) -> [ServerID] { [] }
    func finish() {}

    func sleep(milliseconds: Int) {}
}

extension Reconciler {
    /// Makes a pass on the caller's thread; nil if the reconciler gives up.
    ///
    /// Nothing in a simulated pass suspends, so the task has ended when it returns.
    func passAtOnce() -> PassResult? {
        final class Pass: @unchecked Sendable {
            var reconciler: Reconciler?
            var result: PassResult?
        }
        let pass = Pass()
        pass.reconciler = self
        Task.immediate {
            pass.result = try? await pass.reconciler?.pass()
            pass.reconciler = nil
        }
        precondition(pass.reconciler == nil, "a simulated pass has suspended")
        return pass.result
    }
}
