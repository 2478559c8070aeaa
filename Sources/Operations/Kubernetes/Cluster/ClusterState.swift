import AviaryRecords
import Configuration
import Formats

/// What a pod has heard from the API server.
struct ClusterState: Equatable, Sendable {
    /// Nil until the API server has answered.
    var set: StatefulSet?
    /// Whether `set` follows the API server; if not, it is the last state that was heard.
    var isCurrent = false
    /// Nil until the API server has answered, and if the ConfigMap is deleted.
    var record: ClusterRecord?
    /// The pods that have an address; nil until the API server has answered.
    var pods: [ServerID: PodEndpoint]?
    /// The variables of `PodSettings`; nil until the API server has answered.
    var settings: [String: String]?
    /// Why the API server has not answered the last request that failed.
    var problem: String?
    /// When each pod has last lost or changed its address, in monotonic seconds.
    var movedAt: [ServerID: Double] = [:]

    mutating func adopt(_ new: [ServerID: PodEndpoint], at now: Double) {
        for id in Set((pods ?? [:]).keys).union(movedAt.keys)
        where pods?[id]?.address != new[id]?.address {
            movedAt[id] = now
        }
        pods = new
    }

    /// How long clients can get the former address of a pod; 0 if they use only the service.
    var dnsCacheSeconds: Double { self.set?.wishes["dns-cache-seconds"].flatMap(Double.init) ?? 30 }

    /// The extra time in which a disconnected client can find another server.
    ///
    /// kazoo first tries the addresses from when it connected, each for up to a session timeout.
    var searchMilliseconds: Int32 { dnsCacheSeconds > 0 ? 30_000 : 0 }

    /// Returns whether DNS may still give the former address of a pod.
    func mayBeStaleInDNS(_ id: ServerID, at now: Double) -> Bool {
        // The DNS server's own watch takes a moment too.
        now - (movedAt[id] ?? -.infinity) < dnsCacheSeconds + 5
    }

    /// Returns `pods` with the replacements that DNS shows, for the time without the API server.
    ///
    /// A pod keeps its last state if DNS has no answer, because DNS may depend on the API server too.
    func podsByDNS(at now: Double, _ addresses: (ServerID) -> [String]) -> [ServerID: PodEndpoint]?
    {
        guard var found = pods else { return nil }
        for id in Set(found.keys).union(movedAt.keys) where !mayBeStaleInDNS(id, at: now) {
            let answer = addresses(id)
            guard let first = answer.first, !answer.contains(found[id]?.address ?? "") else {
                continue
            }
            found[id] = PodEndpoint(address: first)
        }
        return found
    }
}

/// The facts about a StatefulSet that its pods need.
struct StatefulSet: Equatable, Sendable {
    var uid = ""
    /// The number of pods that the user wants; 0 if the set is deleted.
    var replicas: Int
    /// Whether Kubernetes has yet to replace or create some of these pods.
    var isRolling = false
    /// The members in the annotation `aviary/members`, for observers, groups and weights.
    var roles: Membership?
    /// The annotations that begin with `aviary/`, without that; a change of them restarts no pod.
    var wishes: [String: String] = [:]
    var graceSeconds = 30
    /// The revisions from which and to which Kubernetes rolls; empty while they are unknown, or without rolls.
    var revisions: Set<String> = []

    /// The serial numbers of the chart's value `tls.revoked`.
    var revoked: Set<String> {
        Set(
            (wishes["revoked"] ?? "").split(separator: " ").compactMap {
                ClientCertificate.serial(String($0))
            })
    }
}

extension StatefulSet {
    /// A sentence for a pod that waits for others while the roll waits for this pod; else nothing.
    func adviceForRoll(about pod: Pod) -> String {
        isRolling
            ? ". The roll goes on only when \(pod.name) is ready. If the others need the new template to "
                + "start, delete them: kubectl delete pod NAME --grace-period=1" : ""
    }

    init(_ object: JSONValue, isDeleted: Bool) {
        let (metadata, status) = (object["metadata"], object["status"])
        let isEnding = isDeleted || metadata?["deletionTimestamp"] != nil
        self.init(replicas: isEnding ? 0 : object["spec"]?["replicas"]?.integer ?? 1)
        graceSeconds =
            object["spec"]?["template"]?["spec"]?["terminationGracePeriodSeconds"]?.integer
            ?? graceSeconds
        uid = metadata?["uid"]?.string ?? ""
        isRolling =
            status?["observedGeneration"]?.integer != metadata?["generation"]?.integer
            || status?["updatedReplicas"]?.integer ?? 0 < replicas
        for field in metadata?["annotations"]?.fields ?? [] where field.name.hasPrefix("aviary/") {
            wishes[String(field.name.dropFirst("aviary/".count))] = field.value.string
        }
        roles = Membership(lines: wishes["members"])
        if status?["observedGeneration"]?.integer == metadata?["generation"]?.integer,
            object["spec"]?["updateStrategy"]?["type"]?.string != "OnDelete"
        {
            revisions = Set(
                ["currentRevision", "updateRevision"].compactMap { status?[$0]?.string })
        }
    }
}

/// A pod in an EndpointSlice of the headless service.
struct PodEndpoint: Equatable, Sendable {
    var address: String
    var isTerminating = false
    var isReady = true
    var node: String?
    var zone: String?

    /// Returns the pods of a StatefulSet in these slices.
    static func all(in slices: some Sequence<JSONValue>, of set: String) -> [ServerID: PodEndpoint]
    {
        var pods: [ServerID: PodEndpoint] = [:]
        for endpoint in slices.flatMap({ $0["endpoints"]?.elements ?? [] }) {
            guard let name = endpoint["targetRef"]?["name"]?.string,
                let id = Pod.id(of: name, in: set),
                let address = endpoint["addresses"]?.elements.first?.string
            else { continue }
            let isTerminating = endpoint["conditions"]?["terminating"] == .bool(true)
            // For a moment, one slice can have the old pod and another one its successor.
            if isTerminating, pods[id] != nil { continue }
            pods[id] = PodEndpoint(
                address: address, isTerminating: isTerminating,
                isReady: endpoint["conditions"]?["serving"] != .bool(false),
                node: endpoint["nodeName"]?.string, zone: endpoint["zone"]?.string)
        }
        return pods
    }
}

extension Membership {
    /// Reads `server.N=…` lines; nil if there are none.
    init?(lines: String?) {
        guard let lines, let members = try? Membership(text: Array(lines.utf8)),
            !members.members.isEmpty
        else { return nil }
        self = members
    }

    func isQuorum(_ servers: some Sequence<ServerID>) -> Bool {
        QuorumMargin(self, synced: Set(servers)).mayFail != nil
    }
}
