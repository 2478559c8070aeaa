// The findings about the supervisor and the zones.

import Ensembles
import Messages
import Specs
import Supervision

extension Doctor {
    static func supervision(of ensemble: ManagedEnsemble) -> [Finding] {
        var findings = zones(of: ensemble.spec)
        let state = SupervisorState(ensemble.folder)
        if ensemble.spec.isSupervised, state.pid == nil, !ensemble.isStopped {
            findings.append(
                Finding(
                    "supervisor-stopped", .warning,
                    "no supervisor runs, although the spec has work for one",
                    remedy: "\(run: .supervise, "--detach")"))
        }
        if ensemble.spec.repair != nil, let reason = state.repairFailure {
            findings.append(
                Finding(
                    "repairs-stopped", .error, "the supervisor makes no more repairs: \(reason)",
                    preparation: "remove the cause, then: ", remedy: "\(run: .supervise, "--clear")"
                ))
        }
        return findings
    }

    static func zones(of spec: EnsembleSpec) -> [Finding] {
        spec.criticalZones().map {
            Finding(
                "zone-critical", .warning, "the loss of zone \($0) would stop the ensemble",
                preparation: "give each zone less than half of the voters, then: ",
                remedy: "\(run: .check, "SPEC")")
        }
    }
}
