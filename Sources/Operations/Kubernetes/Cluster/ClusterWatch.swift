import AviaryRecords
import Formats
import Messages
import Runtimes
package import Specs
import Synchronization
import SystemCalls

/// Keeps a `ClusterState` up to date, and the addresses of the pods in `KnownAddresses`.
///
/// DNS can give the old address of a pod, or none, for half a minute. The API server knows it at once.
final class ClusterWatch: Sendable {
    private let pod: Pod
    private let api: KubernetesAPI
    private let moved: @Sendable (_ host: String) -> Void
    /// A command can block the only thread for tasks while it waits for the addresses.
    private let thread = OwnThread("cluster")
    private let known = Mutex(ClusterState())
    /// The EndpointSlices; they outlive a watch, because the next one brings them one by one.
    private let slices = Mutex<[String: JSONValue]>([:])
    /// The hosts of members that have another cluster domain than this pod.
    private let formerHosts = Mutex<[String: ServerID]>([:])

    init(_ pod: Pod, _ api: KubernetesAPI, moved: @escaping @Sendable (String) -> Void = { _ in }) {
        (self.pod, self.api, self.moved) = (pod, api, moved)
    }

    var state: ClusterState { known.withLock { $0 } }

    /// Begins to follow the StatefulSet and the record, until the process ends.
    func followEnsemble() {
        repeating { [self] () async throws(LauncherError) in
            do throws(LauncherError) {
                try await api.watch(
                    .statefulSets, selector: ClusterWatch.named(pod.set)
                ) {
                    let set = StatefulSet($0, isDeleted: $1)
                    self.known.withLock { ($0.set, $0.isCurrent) = (set, true) }
                }
            } catch {
                known.withLock { $0.isCurrent = false }
                throw error
            }
        }
        repeating { [self] () async throws(LauncherError) in
            try await api.watch(
                .configMaps, selector: ClusterWatch.named(pod.recordName)
            ) {
                let record = $1 ? nil : ClusterRecord($0)
                self.known.withLock { $0.record = record }
            }
        }
    }

    /// Gives the hosts of these members the addresses of the pods, also with another cluster domain.
    func resolve(_ members: Membership?) {
        formerHosts.withLock { hosts in
            for member in members?.members ?? [] where pod.hasOtherDomain(member) {
                let host = member.quorum.host.description
                guard hosts.updateValue(member.id, forKey: host) == nil else { continue }
                KnownAddresses[host] = state.pods?[member.id]?.address
                moved(host)
            }
        }
    }

    /// Begins to follow the ConfigMap of `PodSettings`, until the process ends.
    func followSettings() {
        repeating { [self] () async throws(LauncherError) in
            try await api.watch(
                .configMaps, selector: ClusterWatch.named("\(pod.set)-settings")
            ) {
                guard !$1 else { return }
                let pairs = ($0["data"]?.fields ?? []).map { ($0.name, $0.value.string ?? "") }
                self.known.withLock { $0.settings = Dictionary(pairs) { _, last in last } }
            }
        }
    }

    /// Begins to follow the addresses, until the process ends.
    func followAddresses() {
        repeating { [self] () async throws(LauncherError) in
            do throws(LauncherError) { try await watchAddresses() } catch {
                // An upgrade that replaces the service account ends the watches of the old pods for good.
                state.podsByDNS(at: MonotonicClock.seconds(), lookUp).map(adopt)
                throw error
            }
        }
    }

    private func lookUp(_ id: ServerID) -> [String] {
        let found = try? NetworkAddress.resolve(pod.host(of: id), 1, version: nil, isNumeric: false)
        return (found ?? []).compactMap(\.numericHost)
    }

    private func watchAddresses() async throws(LauncherError) {
        let selector = "labelSelector=kubernetes.io%2Fservice-name%3D\(pod.service)"
        let seen = Mutex<Set<String>>([])
        try await api.watch(.endpointSlices, selector: selector) { slice, isDeleted in
            let name = slice["metadata"]?["name"]?.string ?? ""
            seen.withLock { _ = $0.insert(name) }
            let all = self.slices.withLock { slices in
                slices[name] = isDeleted ? nil : slice
                // Of two families of addresses, the same one always counts.
                return slices.values.sorted {
                    $0["addressType"]?.string ?? "" > $1["addressType"]?.string ?? ""
                }
            }
            self.adopt(PodEndpoint.all(in: all, of: self.pod.set))
        }
        let names = seen.withLock { $0 }
        guard !names.isEmpty else { return }
        slices.withLock { $0 = $0.filter { names.contains($0.key) } }
    }

    private func adopt(_ pods: [ServerID: PodEndpoint]) {
        let old = state.pods ?? [:]
        formerHosts.withLock { hosts in
            for id in Set(old.keys).union(pods.keys) where old[id]?.address != pods[id]?.address {
                for host in [pod.host(of: id)] + hosts.filter({ $0.value == id }).keys {
                    KnownAddresses[host] = pods[id]?.address
                    if pods[id] != nil { moved(host) }
                }
            }
            known.withLock { $0.adopt(pods, at: MonotonicClock.seconds()) }
        }
    }

    private static func named(_ name: String) -> String { "fieldSelector=metadata.name%3D\(name)" }

    private func repeating(_ watch: @escaping @Sendable () async throws(LauncherError) -> Void) {
        Task(executorPreference: thread) { [self] in
            while true {
                // A watch that ends at once must not become a flood of requests.
                let begun = thread.now
                var pause = 100
                do throws(LauncherError) { try await watch() } catch {
                    known.withLock { $0.problem = error.description }
                    pause = Int.random(in: 1000...2000)
                }
                await thread.sleep(milliseconds: thread.now - begun < 1 ? max(pause, 1000) : pause)
            }
        }
    }
}

extension Pod {
    private static let addresses: ClusterWatch? = {
        guard let pod = current, let api = try? KubernetesAPI() else { return nil }
        let watch = ClusterWatch(pod, api)
        watch.followAddresses()
        return watch
    }()

    /// Returns where the servers run; nil without the API server.
    package func placement(of spec: EnsembleSpec, down: Set<Int>) -> PodPlacement? {
        Pod.addresses?.state.pods.map { PodPlacement(spec, $0, down: down) }
    }

    /// Lets a command in a pod reach the other pods at their present addresses.
    ///
    /// Without the API server, the command uses DNS.
    package func followAddresses() {
        guard let watch = Pod.addresses else { return }
        for _ in Attempts(seconds: 2, pause: 5) {
            let state = watch.state
            if state.pods != nil || state.problem != nil { return }
        }
    }
}
