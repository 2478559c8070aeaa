package import Ensembles
package import ServerDriver
package import Specs
import SystemCalls

/// Lets the doctor examine the ensemble to which a running server belongs, for its console.
package struct OwnExamination: Sendable {
    /// The path of the server's zoo.cfg: `HOME/ENSEMBLE/ID/zoo.cfg` if the launcher has started it.
    private let path: String

    package init(of configurationPath: String) { path = Files.absolute(configurationPath) }

    /// Returns the findings; nil if the launcher of this machine has not started the server.
    package func findings() -> [ConsoleFinding]? {
        let parts = path.split(separator: "/")
        guard parts.count > 3, let id = Int(parts[parts.count - 2]) else { return nil }
        let home = EnsembleHome("/" + parts.dropLast(3).joined(separator: "/"))
        let folder = home.folder(String(parts[parts.count - 3]))
        // In containers and on other hosts, the launcher is on another machine: see RelayedExamination.
        guard let spec = try? folder.state.spec, spec.runtime == .process,
            spec.servers.contains(where: { $0.id == id })
        else { return nil }
        return OwnExamination.findings(of: spec, in: folder)
    }

    /// Returns the findings about an ensemble of this machine's launcher; nil if its files cannot be read.
    package static func findings(of spec: EnsembleSpec, in folder: EnsembleFolder)
        -> [ConsoleFinding]?
    {
        guard let state = try? folder.state else { return nil }
        let ensemble = ManagedEnsemble(checking: spec, in: state)
        guard var facts = try? DoctorVisit(ensemble, isPassive: true).facts() else { return nil }
        facts.readCertificates(of: ensemble)
        return Doctor.examine(facts).map { finding in
            ConsoleFinding(
                code: finding.code, isError: finding.severity == .error, server: finding.server,
                text: finding.text, remedy: finding.remedy.plainText)
        }
    }
}
