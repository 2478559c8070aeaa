import AviaryRecords
import Formats

/// Finds pods that are down with a template that the user has taken back.
///
/// Kubernetes replaces such a pod only after the higher ones, and these may wait for it.
struct StrandedPods {
    /// No pod is ready during an election.
    private static let patience = 10.0

    private var downSince: [ServerID: Double] = [:]

    /// Returns the pods that have been down for a while in a roll.
    mutating func suspects(in cluster: ClusterState, now: Double) -> [ServerID] {
        guard cluster.isCurrent, let set = cluster.set, set.isRolling, let pods = cluster.pods
        else {
            downSince = [:]
            return []
        }
        let down = (0..<min(set.replicas, 255)).map { ServerID(Int64($0 + 1)) }.filter {
            pods[$0]?.isReady != true
        }
        downSince = Dictionary(uniqueKeysWithValues: down.map { ($0, downSince[$0] ?? now) })
        return down.filter { now - (downSince[$0] ?? now) >= Self.patience }
    }

    /// Whether a suspect can go; one from before the roll may still come back, and the new template may be wrong.
    static func isStranded(_ pod: JSONValue, in set: StatefulSet) -> Bool {
        guard let metadata = pod["metadata"], metadata["deletionTimestamp"] == nil,
            metadata["ownerReferences"]?.elements.contains(where: { $0["uid"]?.string == set.uid })
                == true,
            let revision = metadata["labels"]?["controller-revision-hash"]?.string
        else { return false }
        // A server that runs may only lack a leader. It goes only for the template that has worked before.
        let runs =
            pod["status"]?["containerStatuses"]?.elements.allSatisfy {
                $0["state"]?["running"] != nil
            } ?? false
        return (runs ? set.revisions.count == 1 : !set.revisions.isEmpty)
            && !set.revisions.contains(revision)
    }
}
