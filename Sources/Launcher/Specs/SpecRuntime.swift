// The settings of a spec for its runtime.

import YAML

extension SpecReader {
    /// Returns whether the spec has the runtime that a key needs, and warns if not.
    @discardableResult
    mutating func has(_ needed: RuntimeKind, for key: String, at node: YAMLNode) -> Bool {
        guard runtime != needed else { return true }
        note("\(key) has an effect only with runtime: \(needed)", at: node, severity: .warning)
        return false
    }

    /// Gives containers host names, by which they reach each other.
    package static func name(_ servers: inout [ServerSpec], in ensemble: String) {
        for place in servers.indices where servers[place].host == "localhost" {
            servers[place].host = containerHost(servers[place].id, in: ensemble)
        }
    }

    package static func containerHost(_ id: Int, in ensemble: String) -> String {
        "\(ensemble)-\(id)".lowercased().map { $0 == "_" || $0 == "." ? "-" : String($0) }.joined()
    }
}
