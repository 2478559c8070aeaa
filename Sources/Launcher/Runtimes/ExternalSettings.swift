import Configuration
import Ensembles
package import Formats
import ServerHosts
import ServerProbes
package import Specs

/// The settings in a spec that the launcher cannot give to servers of another tool, and that they may not have.
package struct ExternalSettings {
    /// The keys for which a server shows another value.
    private var differing: Set<String> = []
    /// The keys that a server does not show.
    private var unknown: Set<String> = []

    /// Asks the servers; nil if they show all values of the spec.
    package init?(_ spec: EnsembleSpec) {
        guard spec.runtime == .external else { return nil }
        self.init(
            spec,
            answers: ProbeAddress.ask(
                "conf", ServerFolder.all(of: spec, in: "/dev/null").map(\.clientPlace)))
    }

    init?(_ spec: EnsembleSpec, answers: [String?]) {
        for (server, answer) in zip(spec.servers, answers) {
            let shown = PropertiesFile(answer ?? "")
            var wanted = Dictionary((spec.config + server.config).map { ($0.key, $0.value) }) { $1 }
            wanted["dataDir"] = server.dataDir.map { $0 + "/version-2" }
            wanted["dataLogDir"] = server.dataLogDir.map { $0 + "/version-2" }
            for (key, port) in server.ports.named where !server.openServices.names.contains(key) {
                let names = [
                    "admin": "admin.serverPort", "metrics": "metricsProvider.httpPort",
                    "secureClient": "secureClientPort",
                ]
                if let name = names[key] { wanted[name] = String(port) }
            }
            for (key, value) in wanted where shown[key]?.value != value {
                // Two paths can lead to one directory.
                if shown[key] == nil || key.hasSuffix("Dir") {
                    unknown.insert(key)
                } else {
                    differing.insert(key)
                }
            }
        }
        unknown.subtract(differing)
        if differing.isEmpty, unknown.isEmpty { return nil }
    }

    package var json: JSONValue { .list(differing.union(unknown).sorted().map(JSONValue.string)) }

    package var text: String {
        let lists = [
            ("The servers have other values for", differing), ("aviary cannot check", unknown),
        ]
        return lists.filter { !$1.isEmpty }.map { "\($0) \($1.sorted().joined(separator: ", ")). " }
            .joined()
            + "aviary changes only the members of these servers. Set such keys in each zoo.cfg"
    }
}
