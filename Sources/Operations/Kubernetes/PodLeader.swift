import AviaryClient
import AviaryRecords
import EnsemblePlan
import Ensembles
import Messages
import Reconciler
import Runtimes
import ServerProbes

/// The work of the pod whose server leads: it makes the members follow the replicas, and hands over.
final class PodLeader {
    /// The most seconds for which members wait for a roll before they leave.
    private static let rollSeconds = 60.0

    private let context: PodContext
    private let client: ProbeAddress
    private let session: EnsembleSession
    /// How the administrator reaches this pod's server.
    let access: EnsembleAccess
    private var change: (reconciler: Reconciler, runtime: PodRuntime)?
    private var heldSince: Double?
    private var pod: Pod { context.pod }
    private var events: PodEvents { context.events }

    init(_ context: PodContext, client: ProbeAddress, credential: OperatorCredential) {
        (self.context, self.client) = (context, client)
        let own = ConnectString(servers: [ServerAddress(host: client.host, port: client.port)])
        var access = EnsembleAccess(own, credential, of: nil)
        access.security = client.security
        (session, self.access) = (EnsembleSession(access), access)
    }

    /// Makes one pass of the reconciler if there is work; returns the milliseconds until the next one.
    func pass(_ duties: PodDuties) async -> Int? {
        if let obstacle = duties.obstacle { events.state(.warning, "Blocked", obstacle) }
        if change == nil, await rename(duties) { return 1000 }
        guard let goal = duties.goal, !isHeld(duties), change != nil || duties.hasWork(for: goal)
        else {
            await rest()
            return nil
        }
        let (reconciler, runtime) = change ?? begin(goal)
        runtime.goal = goal
        do {
            if case .again(let pause) = try await reconciler.pass() { return pause * 5 }
            if reconciler.stepCount > 0 {
                events.step(
                    "Reconciled", "The members are \(pod.names(of: goal.members.map(\.id)))")
            }
            await rest()
            return nil
        } catch {
            events.state(.warning, "Waiting", text(of: error))
            await rest()
            return 1000
        }
    }

    /// Gives the members a new cluster domain when all pods have it; returns whether it has tried.
    private func rename(_ duties: PodDuties) async -> Bool {
        let old = duties.standing.members
        guard let new = pod.renamed(old), duties.goal?.lines == old.lines,
            duties.cluster.set?.isRolling == false,
            synced(old).count == old.members.count
        else { return false }
        events.state(.info, "Changing", "The members get the clusterDomain \(pod.domain ?? "")")
        _ = await session.reconfigure(.replaceAll(new), version: old.version)
        await session.close()
        return true
    }

    /// Asks the members, and returns those that are up to date.
    func synced(_ members: Membership) -> Set<ServerID> {
        PodRuntime(to: members, pod, context.api, context.watch, client: client).observe(
            committed: members
        ).synced
    }

    /// Ends a change and its session; a later pass, of any pod, goes on with it.
    func rest() async {
        guard change != nil else { return }
        change = nil
        await session.close()
    }

    private func isHeld(_ duties: PodDuties) -> Bool {
        let now = context.thread.now
        heldSince = duties.shrinksAfterRoll ? heldSince ?? now : nil
        guard let heldSince, now - heldSince < PodLeader.rollSeconds else { return false }
        // The controller needs a moment to see every change, also one without a roll.
        if now - heldSince > 1 {
            events.state(
                .info, "Waiting", "The pods that stay restart first, then the others leave")
        }
        return true
    }

    private func begin(_ goal: Membership) -> (Reconciler, PodRuntime) {
        let runtime = PodRuntime(to: goal, pod, context.api, context.watch, client: client)
        var settings = ChangeSettings()
        settings.unrecordedLeaving = nil
        settings.tell = { [unowned self] progress in
            if case .began(let step, _, _) = progress { tell(step) }
        }
        session.forgetRefusals()
        let reconciler = Reconciler(
            to: goal, runtime: runtime, store: runtime, session: session, clock: context.thread,
            settings: settings)
        change = (reconciler, runtime)
        return (reconciler, runtime)
    }

    private func tell(_ step: ChangeStep) {
        let name = step.server.map(pod.name) ?? ""
        switch step {
        case .start, .startJoiner, .awaitSync:
            events.state(.info, "Waiting", "Waiting until \(name) runs and has all data")
        case .add(let member): events.step("Adding", "Adding \(name) as \(member.role)")
        case .remove: events.step("Removing", "Removing \(name) from the members")
        case .stop: events.step("Removed", "\(name) has left the ensemble, and may exit")
        case .awaitQuorum, .confirm: break
        default: events.step("Changing", "Next step: \(step.text)")
        }
    }

    private func text(of error: any Error) -> String {
        switch error as? ChangeFailure {
        case .blocked(let reason, _, _): "The members stay for now: \(reason)"
        case .serverFailed(let id, _, _):
            "The members stay until \(pod.name(of: id)) runs and has all data. To see why it does not: "
                + "kubectl describe pod \(pod.name(of: id))"
        case .refused(let step, let code): "The leader refuses to \(step.text): \(code)"
        case .lockedOut, .stepLate(_, _, .loginRefused):
            "The members stay, because the servers require a login that the pods do not have"
        case .stepLate(let step, _, _): "Could not \(step.text) yet"
        case .stepFailed(let error): "The change waits: \(error.description)"
        default: "The change waits: \(error)"
        }
    }

    /// Lets another server lead; returns false if none can.
    func handOver(_ duties: PodDuties) async -> Bool {
        guard duties.isManaged, duties.hasOtherServers,
            let id = duties.successor(among: synced(duties.standing.members))
        else { return false }
        change = nil
        let heir = pod.name(of: id)
        switch await session.handOver(to: id, members: nil, version: -1) {
        case nil:
            events.step("HandOver", "\(pod.name) terminates, and hands the leadership to \(heir)")
        // The change of the leader can close the connection before the answer comes.
        case .connectionLoss?:
            events.step("HandOver", "\(pod.name) terminates, and has asked \(heir) to lead")
        case let code?:
            events.state(
                .warning, "HandOver", "\(pod.name) could not hand over to \(heir): \(code)")
        }
        await session.close()
        return true
    }
}
