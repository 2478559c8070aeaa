import AviaryRecords
import EnsemblePlan
import Messages
import Reconciler
import Runtimes
import ServerProbes

/// Kubernetes as a runtime of the reconciler.
///
/// The StatefulSet starts, restarts and ends the pods, so the reconciler waits for that. A pod that is
/// scaled away goes on until the record no longer lists it: that is how `stop` lets it end.
final class PodRuntime: ServerRuntime, EnsembleStore {
    var goal: Membership
    private let pod: Pod
    private let api: KubernetesAPI
    private let watch: ClusterWatch
    /// The client port of this pod's server, which every pod has.
    private let client: ProbeAddress
    private var committed: Membership?
    private var released: Set<ServerID> = []

    init(
        to goal: Membership, _ pod: Pod, _ api: KubernetesAPI, _ watch: ClusterWatch,
        client: ProbeAddress
    ) {
        (self.goal, self.pod, self.api, self.watch, self.client) = (goal, pod, api, watch, client)
    }

    func observe(committed: Membership?) -> EnsembleView {
        self.committed = committed
        let cluster = watch.state
        let staying = Set((goal.members + (committed?.members ?? [])).map(\.id))
        let recorded = Set((cluster.record?.members?.members ?? []).map(\.id))
        let former = recorded.subtracting(staying).subtracting(released)
        // A pod without an address is not asked: each question would wait for its timeout.
        let asked = staying.filter { $0 == pod.id || cluster.pods?[$0] != nil }.sorted()
        let places = asked.map { id in
            id == pod.id
                ? client
                : ProbeAddress(host: pod.host(of: id), port: client.port, security: client.security)
        }
        let summaries = ProbeAddress.summaries(places)
        var view = EnsembleView(
            committed: committed,
            servers: zip(asked, summaries).map { id, summary in
                let mode = ObservedServer.Mode(summary)
                return ObservedServer(id: id, isRunning: mode != nil, mode: mode, files: .member)
            })
        view.judge(places, summaries)
        for id in staying { view.update(id) { $0.isStoppedOnPurpose = true } }
        for id in former {
            view.update(id) { $0 = ObservedServer(id: id, isRunning: true, files: .former) }
        }
        return view
    }

    /// A member whose pod is missing holds up no change.
    func adapted(_ old: ChangeGoal, to view: EnsembleView) -> ChangeGoal {
        ChangeGoal(members: goal)
    }

    func stop(_ id: ServerID, _ view: EnsembleView) async throws -> StepOutcome {
        try await finish()
        released.insert(id)
        return .done
    }

    func start(_ id: ServerID, joining: Membership?, _ view: EnsembleView) -> StepOutcome {
        .waiting
    }
    func restart(_ id: ServerID, _ view: EnsembleView) -> StepOutcome { .waiting }
    func retire(_ id: ServerID, _ view: EnsembleView) -> StepOutcome { .waiting }
    func rollBack(_ id: ServerID) -> RollBack? { nil }

    // The StatefulSet keeps the desired state.
    func saveDesired() {}
    func dropDesired() {}
    func record(_ view: EnsembleView) {}
    func strangers(in committed: Membership) -> [ServerID] { [] }

    func finish() async throws {
        guard let committed, let identity = watch.state.record.map(\.identity) else { return }
        try await api.updateRecord(of: pod) { record in
            // A recovery may have replaced this history meanwhile.
            guard record.members != nil, record.identity == identity else { return }
            (record.members, record.founders, record.isManaged) = (committed, [], true)
            // All pods have left their old data. Volumes that are restored later must not be put aside.
            if committed.lines == goal.lines { record.isRecovered = false }
        }
    }
}
