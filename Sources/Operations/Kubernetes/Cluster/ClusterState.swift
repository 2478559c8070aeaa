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
}

extension StatefulSet {
    /// A sentence for a pod that waits for others while the roll waits for this pod; else nothing.
    func adviceForRoll(about pod: Pod) -> String {
        isRolling
            ? ". The roll goes on only when \(pod.name) is ready. If the others need the new template to "
                + "start, delete them: kubectl delete pod NAME" : ""
    }

    init(_ object: JSONValue, isDeleted: Bool) {
        let (metadata, status) = (object["metadata"], object["status"])
        let isEnding = isDeleted || metadata?["deletionTimestamp"] != nil
        self.init(replicas: isEnding ? 0 : object["spec"]?["replicas"]?.integer ?? 1)
        uid = metadata?["uid"]?.string ?? ""
        isRolling =
            status?["observedGeneration"]?.integer != metadata?["generation"]?.integer
            || status?["updatedReplicas"]?.integer ?? 0 < replicas
        roles = Membership(lines: metadata?["annotations"]?["aviary/members"]?.string)
    }
}

/// A pod in an EndpointSlice of the headless service.
struct PodEndpoint: Equatable, Sendable {
    var address: String
    var isTerminating = false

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
            pods[id] = PodEndpoint(address: address, isTerminating: isTerminating)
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
