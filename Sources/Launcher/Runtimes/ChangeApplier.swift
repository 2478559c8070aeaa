// Runs the reconciler on real servers until a change is done, beside a test client.

import AviaryRecords
package import EnsemblePlan
package import Messages
package import Reconciler
import ServerHosts
package import Specs
import Storage

/// One change of a running ensemble, as `plan`, `apply`, `scale`, `roll` and others make it.
///
/// The runtimes wait for system calls and other programs. So a change has a thread of its own, and
/// blocks none that other tasks need.
package final class ChangeApplier {
    /// Seconds that a plan waits until a serving server reports the committed configuration.
    private static let planTimeout = 10.0

    private let runtime: any ChangeRuntime
    private let members: Membership
    private let settings: ChangeSettings
    private let session: EnsembleSession
    private let thread = OwnThread("change")
    private var isGoingBack = false

    package convenience init(
        _ target: ChangeTarget, to desired: EnsembleSpec, _ settings: ChangeSettings
    ) throws {
        try self.init(try target.runtime(to: desired, settings), to: desired, settings)
    }

    /// Creates a rolling restart of servers that another tool has started.
    ///
    /// `authentication` is the `user:password` that may name another leader. Without it, the leader
    /// restarts while it leads.
    package convenience init(
        _ roll: ExternalRoll, authentication: String?, _ settings: ChangeSettings
    ) throws {
        try self.init(
            .external(authentication: authentication, roll: roll), to: roll.spec, settings)
    }

    init(_ runtime: any ChangeRuntime, to desired: EnsembleSpec, _ settings: ChangeSettings) throws
    {
        self.runtime = runtime
        self.settings = settings
        members = try desired.membership()
        session = EnsembleSession(runtime.access)
    }

    private func makeReconciler(_ probe: ClientProbe? = nil) -> Reconciler {
        var own = settings
        own.tell = { [settings, runtime] event in
            if case .began(let step, _, _) = event { probe?.began(step) }
            guard case .handOverRefused(let code) = event else { return settings.tell(event) }
            let reason: Message =
                code.isRefusedLogin
                ? ": \(RefusedLogin.reason)"
                : ", so clients wait a little longer: \(runtime.refused(code, .confirm))"
            settings.tell(.note("the leader restarts while it leads\(reason)"))
        }
        return Reconciler(
            to: members, runtime: runtime, store: runtime.ensembleStore, session: session,
            clock: thread, settings: own)
    }

    /// Returns the planned steps; nil if no server reports the committed configuration.
    ///
    /// While any server serves, this asks again for some seconds: on a loaded machine a session
    /// takes time to open.
    package func plan() async throws -> ChangePlan? {
        try await withTaskExecutorPreference(thread) {
            let (reconciler, begun) = (makeReconciler(), thread.now)
            while true {
                let (plan, view) = await reconciler.plan()
                if plan == nil, session.isLoginRefused {
                    throw runtime.loginRefused("the members cannot be read")
                }
                let isLate = thread.now - begun > ChangeApplier.planTimeout
                if plan != nil || isLate || view.servers.allSatisfy({ $0.mode == nil }) {
                    await session.close()
                    return plan
                }
                await thread.sleep(milliseconds: 20)
            }
        }
    }

    /// Why the launcher cannot tell whether there is a leader; nil if it can.
    package var whyUnknown: Message? { runtime.whyUnknown }

    /// Carries out the change.
    ///
    /// - Throws: ``ChangeInterrupted``, or an error with the reason and the command to type.
    package func apply() async throws -> ChangeReport {
        try await withTaskExecutorPreference(thread) { try await run() }
    }

    private func run() async throws -> ChangeReport {
        defer { runtime.end() }
        do { try runtime.begin() } catch ChangeFailure.interrupted {
            throw ChangeInterrupted(probe: ProbeReport())
        }
        let begun = thread.now
        let probe = ClientProbe(runtime.access)
        let lead = runtime.watchLead { probe.aviaryLeads() }
        defer { lead?.end() }
        let reconciler = makeReconciler(probe)
        do {
            let version = try await reconciler.run()
            await session.close()
            let (seconds, stepCount) = (thread.now - begun, reconciler.stepCount)
            // A short change can end before the first write.
            if stepCount > 0, !session.isLoginRefused {
                await probe.awaitFirstAnswer(
                    seconds: settings.timeout, unless: settings.isInterrupted)
            }
            var felt = await probe.end()
            felt.droppedConnections = reconciler.drops.total
            return ChangeReport(
                stepCount: stepCount, seconds: seconds, version: version, probe: felt,
                failure: stepCount > 0 && felt.isUnanswered ? unproven : nil)
        } catch {
            // A host can die at any moment, and the user must hear what is left of the change.
            let error: any Error =
                error is StorageError && reconciler.stepCount > 0
                ? ChangeFailure.stepFailed(LauncherError(describing: error)) : error
            let isFailure = error is ChangeFailure && !settings.isInterrupted()
            let view = isFailure ? await reconciler.observe() : nil
            await session.close()
            let felt = await probe.end()
            if case ChangeFailure.interrupted = error { throw ChangeInterrupted(probe: felt) }
            settings.tell(.note(Message(felt.summary)))
            guard let failure = error as? ChangeFailure else { throw error }
            let complaint = runtime.error(for: failure, specFile: settings.specFile)
            guard !isGoingBack, let view,
                let back = try runtime.wayBack(view, shutOut: failure.shutOut)
            else { throw complaint }
            throw try await go(back, after: failure)
        }
    }

    /// Undoes a move that has failed, and returns the error for the user.
    private func go(_ back: WayBack, after failure: ChangeFailure) async throws -> LauncherError {
        let place = back.isNew ? "" : " at its new address"
        let what: Message = "server \(back.server) does not work\(place)\(failure.cause)"
        var settings = settings
        settings.triesClients = false
        settings.tell(.note(what ++ ". It goes back"))
        let applier = try ChangeApplier(back.target, to: back.spec, settings)
        applier.isGoingBack = true
        _ = try await applier.apply()
        let result = back.isNew ? "It is stopped" : "It serves at its old address again"
        return LauncherError(
            what ++ ". \(result), and the rest of the change is given up. "
                ++ "Correct the cause or the spec, then type the same again"
                ++ (failure.shutOut == nil ? "" : ChangeFailure.overrideAdvice))
    }

    /// The message for a change whose test client has written nothing.
    private var unproven: Message {
        let what =
            "all steps are done, but the test client could not write, so clients may get no "
            + "answers"
        return session.isLoginRefused
            ? "\(what): \(RefusedLogin.reason). Check with a client that has a login"
            : "\(what). Type: \(runtime.status)"
    }

}
