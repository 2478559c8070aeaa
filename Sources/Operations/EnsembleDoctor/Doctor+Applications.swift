import Configuration
package import Ensembles
import Messages
import Runtimes
import ServerHosts

extension Doctor {
    func examineRoot() -> [Finding] {
        guard facts.servers.contains(where: { $0.isRootOpen && $0.mode != nil }) else { return [] }
        return [
            Finding(
                "root-open", .hint,
                "/ is open: each application can delete or change the znodes of others, because ACLs are not inherited",
                remedy: facts.isExternal
                    ? byHand("set the chart's value applications, or an ACL on every znode")
                    : editSpec("add 'applications: {NAME: {path: /NAME}}'"))
        ]
    }

    /// Finds servers that admit clients which the launcher's record shuts out.
    static func access(of ensemble: ManagedEnsemble, _ facts: DoctorFacts) -> [Finding] {
        if !ensemble.spec.hasApplications, facts.servers.contains(where: \.hasApplications) {
            return [applicationsOfData]
        }
        let (spec, revoked) = (ensemble.spec, ensemble.state.revoked)
        guard spec.hasApplications || !revoked.isEmpty, !ensemble.isChanging else { return [] }
        let census = ClientCensus(of: spec, in: ensemble.state)
        let differs = census.policies.contains {
            $0.applications != spec.applications ?? $0.applications
                || !revoked.isSubset(of: $0.revoked)
        }
        guard differs || census.hasOtherProgram else { return [] }
        return [
            Finding(
                "access-differs", .error,
                "some servers do not follow the applications or the revoked certificates on record",
                remedy: "\(census.hasOtherProgram ? spec.upgrade : Remedy(.apply))")
        ]
    }

    /// Finds changed quotas, changed ACLs, and ACLs that have outlived all applications.
    package static func drift(of ensemble: ManagedEnsemble) async -> [Finding] {
        guard let applications = ensemble.spec.applications, !ensemble.isChanging else { return [] }
        var text = "the ACLs or quotas differ from those that the applications on record need"
        do {
            if applications == .off {
                let closure = try await ensemble.closedZnodes(with: .off, seconds: 5).closure
                return closure.map {
                    [
                        Finding(
                            "acls-left", .warning, $0,
                            remedy: "\(run: .apply, "--undo-acls")   # opens this data")
                    ]
                } ?? []
            }
            let change = try await ensemble.changeAccess(
                to: ensemble.spec.applications, isPlan: true, seconds: 5)
            if change == nil { return [] }
        } catch { text = "the ACLs and quotas of the applications cannot be checked: \(error)" }
        return [Finding("access-differs", .warning, text, remedy: "\(run: .apply)")]
    }

    /// Returns the finding for a node or zone whose loss would end the quorum of pods.
    package static func crowded(_ text: String) -> Finding {
        Finding(
            "pods-crowded", .warning, text,
            remedy:
                "# set the chart's value podAntiAffinityPreset=hard, or topologySpreadConstraints for zones"
        )
    }

    /// The finding after a restore from an ensemble that had applications.
    package static let applicationsOfData = Finding(
        "access-differs", .warning,
        "the data names applications that the spec lacks, and the servers refuse all other clients",
        preparation: "write them into the spec, or 'applications: off', then: ",
        remedy: "\(run: .apply, "SPEC")")
}
