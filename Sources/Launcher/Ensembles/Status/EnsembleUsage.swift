// Who uses an ensemble. Each server tells what its own clients do, and this adds it up.

package import Formats
package import ServerCore
package import ServerHosts

/// The heaviest users of an ensemble at a moment.
package struct EnsembleUsage: Sendable {
    /// A server that has not told its part.
    package struct Silence: Equatable, Sendable {
        package let server: Int
        package let reason: String
    }

    /// The most sessions whose addresses are asked for.
    private static let sessionCountMax = 100

    package let name: String
    package let view: UsageView
    package let report: UsageReport
    /// The servers that are missing in the report.
    package let silent: [Silence]
    /// Whether a server has hidden the addresses, because the credential is not its administrator's.
    package let hidesAddresses: Bool
    /// Whether the servers were asked with a credential.
    package let hasCredential: Bool
    /// Whether no server has told anything.
    package let isUnknown: Bool

    /// Adds up the answers of the servers.
    ///
    /// `addresses` are those of clients that some servers know only by their session.
    package init(
        named name: String, by view: UsageView, _ answers: [JSONValue], silent: [Silence] = [],
        addresses: [String: String] = [:], hasCredential: Bool = false
    ) {
        self.name = name
        self.view = view
        report = UsageReport(sumOf: answers.map { UsageReport($0, naming: addresses) })
        self.silent = silent
        self.hasCredential = hasCredential
        isUnknown = answers.isEmpty
        hidesAddresses = answers.contains { $0["addresses"] != nil }
    }

    /// Asks the servers of an ensemble.
    ///
    /// `authentication` is the administrator's `user:password`. `isElsewhere`: another tool has started
    /// the servers.
    package static func ask(
        _ folders: [ServerFolder], named name: String, by view: UsageView,
        authentication: String?, isElsewhere: Bool = false
    ) -> EnsembleUsage {
        var probe = UsageProbe(folders, authentication: authentication, isElsewhere: isElsewhere)
        let answers = probe.ask("top?by=\(view)")
        // A server knows the client of a change only if it is connected there. The others know its
        // session, and ask for the client.
        let sessions = sessions(in: answers).prefix(sessionCountMax).joined(separator: ",")
        let known = sessions.isEmpty ? [] : probe.ask("top?by=\(view)&sessions=\(sessions)")
        var addresses: [String: String] = [:]
        for client in known.flatMap({ $0["clients"]?.fields ?? [] }) {
            addresses["session \(client.name)"] = client.value.string
        }
        return EnsembleUsage(
            named: name, by: view, answers, silent: probe.silent, addresses: addresses,
            hasCredential: authentication != nil)
    }

    /// Returns the ids of the sessions in the answers, each once.
    private static func sessions(in answers: [JSONValue]) -> [String] {
        var found: [String] = []
        for row in answers.flatMap({ $0["rows"]?.elements ?? [] }) {
            for name in [row["key"]?.string, row["partner"]?.string] {
                guard let name, name.hasPrefix("session 0x") else { continue }
                let id = String(name.dropFirst("session ".count))
                if !found.contains(id) { found.append(id) }
            }
        }
        return found
    }

    /// The report as JSON; Documentation/Reference/LAUNCHER.md lists the fields.
    package var json: JSONValue {
        .fields([
            "ensemble": .string(name), "by": .string(view.rawValue),
            "rows": .list(report.rows.map(\.json)), "silent": .list(silent.map(\.json)),
        ])
    }
}

extension UsageReport {
    /// Reads the answer of a server.
    ///
    /// `addresses` are those of clients that the server knows by their session.
    fileprivate init(_ answer: JSONValue, naming addresses: [String: String]) {
        func name(_ value: JSONValue?) -> String? {
            value?.string.map { addresses[$0] ?? $0 }
        }
        self.init(
            (answer["rows"]?.elements ?? []).map { row in
                Row(
                    key: name(row["key"]), partner: name(row["partner"]), usage: Usage(row),
                    load: row["load"].flatMap(Usage.number),
                    delay: row["delayed_ms"].flatMap(Usage.number).flatMap { Int64(exactly: $0) }
                        ?? 0, quota: row["quota_share"].flatMap(Usage.number))
            }, total: Usage(answer["total"] ?? .null))
    }
}

extension Usage {
    fileprivate init(_ fields: JSONValue) {
        self.init()
        for figure in UsageFigure.allCases {
            self[figure] = fields[figure.field].flatMap(Usage.number) ?? 0
        }
    }

    /// Returns a number in the answer of a server; nil if it is something else.
    fileprivate static func number(_ value: JSONValue) -> Double? {
        let number: Double
        switch value {
        case .decimal(let value): number = value
        case .integer(let value): number = Double(value)
        default: return nil
        }
        // A server can answer any number.
        return number.isFinite ? min(max(0, number), 1e12) : 0
    }
}

extension UsageReport.Row {
    fileprivate var json: JSONValue {
        .fields([
            "key": JSONValue(key), "partner": JSONValue(partner), "share": .decimal(share),
            "shareOf": .string("\(shareOf)"), "requestsPerSecond": .decimal(usage[.requests]),
            "bytesPerSecond": .decimal(usage[.received] + usage[.sent]),
            "timeShare": .decimal(usage[.time]),
            "notificationsPerSecond": .decimal(usage[.notifications]),
            "sessionsPerSecond": .decimal(usage[.sessions]),
            "delayedMilliseconds": .integer(Int(delay)),
        ]).setting("quotaShare", quota.map(JSONValue.decimal))
    }
}

extension EnsembleUsage.Silence {
    fileprivate var json: JSONValue {
        .fields(["server": .integer(server), "reason": .string(reason)])
    }
}
