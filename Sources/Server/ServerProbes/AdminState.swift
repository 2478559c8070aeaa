// The answers of AdminServers over HTTP, for servers whose client port rejects the launcher.
//
// Apache ZooKeeper's servers, and those of earlier releases, do so while clients of this machine
// use all connections that it may have.

import Formats

/// The state of a server, as its AdminServer tells it.
package struct AdminState {
    private let statistics: AdminFields
    private let monitor: AdminFields
    private let settings: AdminFields

    /// Asks all AdminServers at the same time.
    package static func ask(_ places: [ProbeAddress]) -> [AdminState] {
        let paths = ["server_stats", "monitor", "configuration"].map { "/commands/" + $0 }
        return Probe.get(paths, places).map { responses in
            let fields = responses.map { AdminFields((try? $0.get().text) ?? "") }
            return AdminState(statistics: fields[0], monitor: fields[1], settings: fields[2])
        }
    }

    /// What `srvr` would tell; nil if the server serves no clients, or cannot be asked.
    package var summary: ServerSummary? {
        guard let mode = statistics["server_state"], statistics["error"] == "null" else {
            return nil
        }
        let zxid = Int64(statistics["last_processed_zxid"] ?? "") ?? 0
        let latency = ["min", "avg", "max"].map { statistics["\($0)_latency"] ?? "0" }
        var summary = ServerSummary(nil)
        summary.values = [
            "Zookeeper version": statistics["version"] ?? "",
            "Latency min/avg/max": latency.joined(separator: "/"),
            "Received": statistics["packets_received"] ?? "0",
            "Connections": "\(Int.sum(Int(statistics["num_alive_client_connections"] ?? ""), 1))",
            "Outstanding": statistics["outstanding_requests"] ?? "0",
            "Zxid": "0x\(String(UInt64(bitPattern: zxid), radix: 16))", "Mode": mode,
        ].mapValues { (text: String) in text[...] }
        return summary
    }

    /// The numbers of learners.
    package var figures: ServerFigures {
        var figures = ServerFigures(nil)
        for name in ["synced_followers", "synced_non_voting_followers"] {
            figures.values["zk_\(name)"] = monitor[name]?[...]
        }
        return figures
    }

    /// The settings in the format of `conf`; the members only if the AdminServer reports them.
    package var configuration: String {
        let directory = settings["data_dir"].map { "dataDir=\($0)\n" } ?? ""
        return directory + (settings["membership"] ?? "")
    }
}

/// The fields of a JSON answer, whatever object contains them: no name has two meanings.
struct AdminFields {
    private var values: [String: String] = [:]

    init(_ answer: String) { add(JSONValue(parsing: answer) ?? .null) }

    subscript(_ name: String) -> String? { values[name] }

    private mutating func add(_ container: JSONValue) {
        for element in container.elements { add(element) }
        for field in container.fields {
            switch field.value {
            case .list, .object: add(field.value)
            default: values[field.name] = field.value.plainText
            }
        }
    }
}
