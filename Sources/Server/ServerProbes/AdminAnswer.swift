// The answers of AdminServers over HTTP, for servers whose client port rejects the launcher.
//
// Apache ZooKeeper's servers, and those of earlier releases, do so while clients of this machine
// use all connections that it may have.

package import Formats

/// The answers of a server's AdminServer, in the format of its client port.
package struct AdminAnswer {
    private let statistics: AdminFields
    private let figures: AdminFields
    private let settings: AdminFields

    /// Asks all AdminServers at the same time.
    package static func ask(_ places: [ProbeAddress]) -> [AdminAnswer] {
        let commands = ["server_stats", "monitor", "configuration"]
        let texts = FourLetterClient.ask(
            places.flatMap { place in commands.map { question($0, place) } }
        ).map { AdminFields($0 ?? "") }
        return places.indices.map {
            AdminAnswer(
                statistics: texts[3 * $0], figures: texts[3 * $0 + 1], settings: texts[3 * $0 + 2])
        }
    }

    /// Returns the question for one command, with its parameters if it has any.
    ///
    /// The AdminServer closes the connection after its answer, like the client port after a word.
    private static func question(
        _ command: String, _ place: ProbeAddress, header: String = ""
    ) -> FourLetterClient.Question {
        FourLetterClient.Question(
            "GET /commands/\(command) HTTP/1.0\r\n\(header)\r\n", at: place)
    }

    /// Asks all AdminServers for one command, and returns their answers in JSON; nil without one.
    ///
    /// `authentication` is `user:password`. Send it only to servers that are known to be the right ones.
    package static func ask(
        _ command: String, _ places: [ProbeAddress], authentication: String? = nil
    ) -> [JSONValue?] {
        let header = authentication.map { "Authorization: digest \($0)\r\n" } ?? ""
        return FourLetterClient.ask(places.map { question(command, $0, header: header) }).map {
            $0.flatMap { JSONValue(answer: $0) }
        }
    }

    /// The answer in the format of `srvr`; nil if the server serves no clients, or cannot be asked.
    package var summary: String? {
        guard let mode = statistics["server_state"], statistics["error"] == "null" else {
            return nil
        }
        let zxid = Int64(statistics["last_processed_zxid"] ?? "") ?? 0
        let latency = ["min", "avg", "max"].map { statistics["\($0)_latency"] ?? "0" }
        return """
            Zookeeper version: \(statistics["version"] ?? "")
            Latency min/avg/max: \(latency.joined(separator: "/"))
            Received: \(statistics["packets_received"] ?? "0")
            Connections: \((Int(statistics["num_alive_client_connections"] ?? "") ?? 0) + 1)
            Outstanding: \(statistics["outstanding_requests"] ?? "0")
            Zxid: 0x\(String(UInt64(bitPattern: zxid), radix: 16))
            Mode: \(mode)
            """
    }

    /// The numbers of learners in the format of `mntr`.
    package var learners: String {
        ["synced_followers", "synced_non_voting_followers"].compactMap { name in
            figures[name].map { "zk_\(name)\t\($0)\n" }
        }.joined()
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

    init(_ answer: String) { add(JSONValue(answer: answer) ?? .null) }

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

extension JSONValue {
    /// Reads the object that follows the header of an HTTP answer.
    fileprivate init?(answer: String) { self.init(parsing: String(answer.drop { $0 != "{" })) }
}
