import AviaryRecords
import ContainerImage
import Messages
import SystemCalls

// Commands in a pod whose volume is a copy.

extension Pod {
    /// The members on this pod's volume and the original's host; nil unless the volume is a copy.
    private func copiedMembers() throws -> (members: Membership, original: String)? {
        guard let plan = Container.running?.plan, let members = try PodVolume(plan).members() else {
            return nil
        }
        return original(in: members).map { (members, $0) }
    }

    /// Throws if the members on the volume would lead a command to the original ensemble.
    package func requireOwnMembers() throws {
        guard let original = try copiedMembers()?.original else { return }
        throw LauncherError(
            Message("\(name) has a copy of the volume of \(original), and runs no server. See: ")
                ++ "\(run: .recover, "--plan")")
    }

    /// Returns the original's members if this pod has the best copy, and nil if it has no copy.
    func copyToRecover(_ record: ClusterRecord, _ api: KubernetesAPI) throws -> Membership? {
        guard let (members, original) = try copiedMembers() else {
            guard let other = original(in: record.members) else { return nil }
            throw LauncherError(
                "the ConfigMap \(recordName) is a copy, and names \(other). The log of each pod has the "
                    + "next step")
        }
        let best = bestCopy(record, replicas: try replicas(api))
        guard best == id else {
            throw LauncherError(Message("\(name) ") ++ advice(forCopyOf: original, best: best))
        }
        return members
    }

    /// Returns the number of pods; their Role allows only a watch of the StatefulSet.
    private func replicas(_ api: KubernetesAPI) throws -> Int {
        let watch = ClusterWatch(self, api)
        watch.followEnsemble()
        for _ in Attempts(seconds: 10, pause: 5) {
            if let count = watch.state.set?.replicas { return count }
        }
        throw LauncherError("the API server does not show the StatefulSet \(set)")
    }
}
