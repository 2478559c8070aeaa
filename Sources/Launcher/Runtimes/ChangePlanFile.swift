package import Configuration
package import EnsemblePlan
internal import Ensembles
import Formats
package import Specs

/// The content of a plan file: the desired spec, and the version that the plan was made for.
///
/// The steps in the file are for the reader. `apply` does not replay them; it decides on the steps
/// again from the current state.
package struct ChangePlanFile: Equatable, Sendable {
    private static let firstLine = "aviary plan 1"

    /// The name of the ensemble.
    package var ensemble: String
    /// The version of the committed configuration.
    package var madeFor: Int64
    /// The desired spec.
    package var wanted: EnsembleSpec
    /// The applications that the ensemble had.
    package var applications: Applications?
    package init(
        ensemble: String, madeFor: Int64, wanted: EnsembleSpec, applications: Applications? = nil
    ) {
        self.applications = applications
        self.ensemble = ensemble
        self.madeFor = madeFor
        self.wanted = wanted
    }

    /// Whether the text begins like a plan file.
    package static func isPlanFile(_ text: String) -> Bool { text.hasPrefix(firstLine + "\n") }

    /// Reads the text of a plan file; nil if it is damaged.
    package init?(_ text: String) {
        guard ChangePlanFile.isPlanFile(text) else { return nil }
        var name: String?
        var version: Int64?
        for line in text.split(separator: "\n") {
            let words = line.split(separator: " ")
            guard words.count == 2 else { continue }
            if words[0] == "ensemble" { name = String(words[1]) }
            if words[0] == "made-for" {
                version = UInt64(words[1], radix: 16).map { Int64(bitPattern: $0) }
            }
        }
        guard let name, let version else { return nil }
        let wanted = EnsembleRecord.spec(text, name: name)
        guard !wanted.servers.isEmpty else { return nil }
        let had = text.split(separator: "\n").first { $0.hasPrefix("had ") }.flatMap {
            JSONValue(parsing: String($0.dropFirst("had ".count)))
        }
        self.init(
            ensemble: name, madeFor: version, wanted: wanted,
            applications: had.map { Applications($0) })
    }

    /// Returns the text of the file, with the steps of `plan` as comments.
    package func text(_ plan: ChangePlan) -> String {
        let steps = plan.text(ensemble: ensemble).split(separator: "\n").map { "# \($0)\n" }
        return ChangePlanFile.firstLine + "\nensemble \(ensemble)\nmade-for "
            + "\(ChangePlan.hexadecimal(madeFor))\n" + steps.joined()
            + EnsembleRecord.text(of: wanted) + (applications.map { "had \($0.json.text)\n" } ?? "")
    }
}
