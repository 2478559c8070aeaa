import AviaryJute
import AviaryRecords
import Configuration
import Formats
import Messages
import ServerCore
import ServerProbes

/// A problem of the ensemble, for the console.
package struct ConsoleFinding: Equatable, Sendable {
    /// A word for programs, such as `no-quorum`.
    package var code: String
    package var isError: Bool
    /// The server that has the problem; nil if it concerns the whole ensemble.
    package var server: Int?
    /// The problem in one sentence.
    package var text: String
    /// The command to type next; nil if no command helps.
    package var remedy: String?
    /// The kind of early warning, if the finding stands for all of that kind.
    fileprivate var kind: String?

    package init(
        code: String, isError: Bool, server: Int?, text: String, remedy: String? = nil
    ) {
        self.code = code
        self.isError = isError
        self.server = server
        self.text = text
        self.remedy = remedy
    }

    /// Returns the finding with the paths of its znodes, if it has any.
    func json(linking warned: [WarnedZnode]) -> JSONValue {
        // The sentence is all that `mntr` tells the doctor of a warning, so it is its key.
        let paths = warned.filter { $0.kind == kind || text.hasSuffix(": " + $0.sentence) }
            .map { JSONValue.string($0.path.description) }
        return paths.isEmpty ? json : json.adding([JSONValue.Field("znodes", .list(paths))])
    }

    var json: JSONValue {
        .fields([
            "code": .string(code), "severity": .string(isError ? "error" : "warning"),
            "server": JSONValue(server), "text": .string(text), "remedy": JSONValue(remedy),
        ])
    }
}

/// A server of the ensemble, as the console shows it.
struct ShownServer: Sendable {
    var isVoter = true
    var place: ProbeAddress
    var glance: ServerGlance
    /// How many transactions are missing; nil without a leader to compare with.
    var lag: Int?
    /// Whether the server is too far behind the leader.
    var isLate = false
    /// The address of its console; nil if it has none, or if that is unknown.
    var console: String?

    var id: Int { Int(glance.id.rawValue) }

    /// The command that asks this server whether it lives.
    fileprivate var healthCommand: String {
        Remedy(.health, ["--live", "--server", place.text]).command()
    }
}

extension ConsoleFinding {
    /// The most milliseconds that a healthy disk needs for a sync.
    private static let syncMax = 20.0

    /// Returns what the figures of the servers show, errors first.
    static func of(_ servers: [ShownServer], _ margin: QuorumMargin?) -> [ConsoleFinding] {
        var findings: [ConsoleFinding] = []
        let silent = servers.filter { $0.glance.state == .unreachable }
        let question = silent.first?.healthCommand
        if let margin, margin.mayFail == nil {
            findings.append(
                ConsoleFinding(
                    code: "no-quorum", isError: true, server: nil,
                    text: "No majority: clients get no answers. \(margin.text)", remedy: question))
        }
        for server in silent {
            findings.append(
                ConsoleFinding(
                    code: "server-silent", isError: true, server: server.id,
                    text: "server \(server.id) does not answer at \(server.place.text)",
                    remedy: server.healthCommand))
        }
        if let margin, margin.mayFail == 0, margin.count > 2 {
            findings.append(
                ConsoleFinding(
                    code: "no-margin", isError: false, server: nil,
                    text: "no further server may fail: \(margin.text)", remedy: question))
        }
        for server in servers {
            if server.isLate, let lag = server.lag {
                findings.append(
                    ConsoleFinding(
                        code: "server-behind", isError: false, server: server.id,
                        text: "server \(server.id) lacks \(lag) transactions"))
            }
            if let time = server.glance.syncAverage, time > syncMax {
                findings.append(
                    ConsoleFinding(
                        code: "disk-slow", isError: false, server: server.id,
                        text: "the disk of server \(server.id) needs \(Int(time)) ms for a sync, "
                            + "and writes wait for it: give the log a disk of its own "
                            + "(dataLogDir)"))
            }
        }
        findings += warnings(of: servers)
        return findings.filter(\.isError) + findings.filter { !$0.isError }
    }

    /// Returns one finding for each kind of warning, however many servers have it.
    private static func warnings(of servers: [ShownServer]) -> [ConsoleFinding] {
        EarlyWarning.allCases.compactMap { kind in
            let ids = servers.filter { $0.glance.earlyWarnings[kind.rawValue, default: 0] > 0 }.map(
                \.id)
            guard !ids.isEmpty else { return nil }
            let names = ids.map(String.init).joined(separator: ", ")
            var finding = ConsoleFinding(
                code: kind == .tree
                    ? "tree-differs" : kind == .health ? "server-sick" : "trouble-ahead",
                isError: kind == .tree,
                server: ids.count == 1 ? ids[0] : nil,
                text:
                    "\(ids.count == 1 ? "server" : "servers") \(names): \(kind.text). "
                    + (kind == .health ? "The doctor says more" : "The log says more")
            )
            finding.kind = kind.rawValue
            return finding
        }
    }
}
