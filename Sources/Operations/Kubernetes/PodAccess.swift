import AviaryRecords
import Configuration
import Ensembles
import Formats
import Messages
import Runtimes
import ServerDriver
import ServerHosts
import ServerProbes
import Specs
import Storage
import Synchronization
import SystemCalls

/// Carries out the chart's values `applications` and `tls.revoked` while this pod's server leads.
final class PodAccess {
    /// The two values, as annotations of the StatefulSet.
    private struct Wish: Equatable, Sendable {
        let applications: String?
        let revoked: Set<String>
        /// Pods of an earlier release may still lead.
        let isRolling: Bool
    }

    private struct Outcome: Sendable {
        /// The wish that is in the tree.
        var done: Wish?
        var events: [String] = []
        var warning: String?
        /// What clients lose by the change.
        var harms: [String] = []
    }

    private final class Mailbox: Sendable { let outcome = Mutex<Outcome?>(nil) }

    private static let seconds = 15.0

    private let context: PodContext
    private let access: EnsembleAccess
    private let mailbox = Mailbox()
    /// A large subtree takes minutes, so the work has a task of its own.
    private var task: Task<Void, Never>?
    private var last = Outcome()
    private var begun: (wish: Wish, time: Double)?

    init(_ context: PodContext, _ access: EnsembleAccess) {
        (self.context, self.access) = (context, access)
    }

    var warning: String? { last.warning }

    func pass() {
        if let outcome = mailbox.outcome.withLock({ $0.take() }) {
            (last, task) = (task?.isCancelled == true ? Outcome() : outcome, nil)
            for text in outcome.events { context.events.step("Applications", text) }
            for text in outcome.harms.prefix(20) {
                context.events.state(.warning, "AccessLost", text)
            }
        }
        let (cluster, now) = (context.watch.state, context.thread.now)
        guard cluster.isCurrent, let set = cluster.set, set.replicas > 0 else { return }
        let wish = Wish(
            applications: set.wishes["applications"], revoked: set.revoked, isRolling: set.isRolling
        )
        if wish.applications != nil || warning != nil, !context.pod.hasApplications {
            LauncherFile.writeNote("", to: Pod.markOfApplications, POSIXFileSystem())
        }
        let isLeader = context.control.standing()?.isLeader == true
        if !isLeader || wish != begun?.wish {
            task?.cancel()
            (last, begun) = (Outcome(), nil)
        }
        guard isLeader, task == nil, now - (begun?.time ?? -.infinity) >= PodAccess.seconds else {
            return
        }
        begun = (wish, now)
        let port = Int(ProcessEnvironment["ZOO_CFG_admin_serverPort"] ?? "") ?? 8080
        let places = (cluster.pods ?? [:]).keys.map {
            ProbeAddress(host: context.pod.host(of: $0), port: port, security: access.security)
        }
        task = Task.detached {
            [pod = context.pod, api = context.api, access, mailbox, done = last.done] in
            var outcome = Outcome(done: done)
            do { try await PodAccess.perform(wish, pod, api, access, places, &outcome) } catch {
                outcome.warning =
                    "the values applications and tls.revoked are not in force: \(error)"
            }
            mailbox.outcome.withLock { $0 = outcome }
        }
    }

    private static func perform(
        _ wish: Wish, _ pod: Pod, _ api: KubernetesAPI, _ access: EnsembleAccess,
        _ adminPorts: [ProbeAddress], _ outcome: inout Outcome
    ) async throws {
        // A mistake in one value must not stop revocations and renewals.
        let parsed = Result { try wish.applications.map { try Applications(spec: $0) } }
        var served = (try? parsed.get())?.all ?? []
        var failure: (any Error)?
        do {
            if outcome.done != wish {
                let change = AccessChange(access, seconds: seconds) { Task.isCancelled }
                let census = wish.applications == nil ? nil : census(adminPorts, access)
                change.clients = census?.clients ?? []
                var chosen: Applications?
                let report = try await change.run(revoking: wish.revoked) { present in
                    guard case .success(let wanted) = parsed else {
                        served = present.all
                        return nil
                    }
                    chosen = choose(
                        wanted, after: present, isRolling: wish.isRolling, &outcome.warning)
                    return chosen
                }
                if report.hasChanges {
                    outcome.events.append(
                        "The access follows the values: \(report.total.counted("znode")) changed")
                    outcome.harms =
                        report.harms
                        + (census?.strangers(to: chosen ?? .off) ?? []).map {
                            "\($0) is no application, and is shut out"
                        }
                }
                if let closure = report.closure {
                    let text =
                        "\(closure). To undo them: \(pod.kubectl) exec \(pod.name) -- \(Remedy(.apply, ["--undo-acls"]).command())"
                    // An explicit `off` has never raised an alert.
                    if wish.applications == nil {
                        outcome.warning = text
                    } else {
                        outcome.harms.append(text)
                    }
                }
                _ = try parsed.get()
                if outcome.warning == nil { outcome.done = wish }
            }
        } catch { failure = error }
        for name in try await pod.renewSecrets(of: served, revoked: wish.revoked, api) {
            outcome.events.append("The Secret \(name) has a new certificate")
        }
        // Without these values, a failed look at the policy is no news.
        if let failure, wish.applications != nil || !wish.revoked.isEmpty { throw failure }
    }

    private static func census(_ adminPorts: [ProbeAddress], _ access: EnsembleAccess)
        -> ClientCensus
    {
        let answers = Probe.command(
            ClientCensus.question(withUses: true), adminPorts,
            authentication: access.credential?.authentication)
        return ClientCensus(answers.compactMap(\.self), gaps: [])
    }

    /// Without the value, every client is served, as a rollback needs it, unless none was before.
    static func choose(
        _ wanted: Applications?, after present: Applications, isRolling: Bool,
        _ warning: inout String?
    ) -> Applications? {
        if wanted == nil, present == .only([]) {
            warning =
                "no application is served. Name them in the value applications, or set applications=off"
            return nil
        }
        let wanted = wanted ?? .off
        let needsNewPods =
            wanted != .off && present == .off
            || wanted.hasListsOrReaders && !present.hasListsOrReaders
        guard isRolling, needsNewPods else { return wanted }
        warning = "the value applications waits until all pods have the new template"
        return nil
    }
}
