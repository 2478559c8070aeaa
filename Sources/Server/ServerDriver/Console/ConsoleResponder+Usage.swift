import AviaryRecords
import Formats
import NIOCore
import ServerCore

// Who uses the ensemble: each server tells what its own clients do, and this one adds it up.

extension ConsoleResponder {
    /// Answers `/data/top?by=client`.
    func top(
        _ request: HTTPRequest, _ caller: Caller
    ) async throws(ConsoleRefusal) -> JSONValue {
        let view = try view(of: request)
        let own = try await usage(by: view, caller)
        let (members, answers) = try await askOthers(request) { $0.path += "?by=\(view)" }
        let parts = answers.map { answer in
            answer.flatMap { UsageReport(part: JSONValue(parsing: String(buffer: $0)) ?? .null) }
        }
        let silent = zip(members, parts).filter { $0.1 == nil }.map { $0.0 }
        var reports = [own] + parts.compactMap { $0 }
        if caller.isAdministrator {
            reports = try await naming(reports, view, request, caller)
        } else if reports.count > 1 {
            reports = try await hiding(reports, caller)
        }
        return .fields([
            "by": .string(view.rawValue),
            "rows": .list(UsageReport(sumOf: reports).rows.map(\.json)),
            "silent": .list(silent.map { .integer(Int($0.rawValue)) }),
        ])
    }

    /// Answers another server: `/data/part?by=client`.
    func usage(
        _ request: HTTPRequest, _ caller: Caller
    ) async throws(ConsoleRefusal) -> JSONValue {
        try await usage(by: try view(of: request), caller).part
    }

    private func view(of request: HTTPRequest) throws(ConsoleRefusal) -> UsageView {
        if let view = UsageView(rawValue: request.query["by"] ?? "client") { return view }
        let names = UsageView.allCases.map(\.rawValue).joined(separator: ", ")
        throw ConsoleRefusal(400, "by is one of: \(names).")
    }

    private func usage(
        by view: UsageView, _ caller: Caller
    ) async throws(ConsoleRefusal) -> UsageReport {
        try await ask { replica, now in
            replica.usage(
                by: view, for: caller.identities, isAdministrator: caller.isAdministrator, now)
        }
    }

    /// Hides the clients and the paths that the caller cannot know.
    ///
    /// The other servers see the address of this one, which may have more rights than the caller.
    private func hiding(
        _ reports: [UsageReport], _ caller: Caller
    ) async throws(ConsoleRefusal) -> [UsageReport] {
        try await ask { replica, _ in
            reports.map { report in
                report.renaming { name in
                    // A kind of request can stand before the path.
                    guard let slash = name.firstIndex(of: "/") else {
                        return UsageReport.isKind(name) ? name : nil
                    }
                    let path = Path(String(name[slash...]))
                    return name[..<slash]
                        + replica.visiblePath(path, credentials: caller.identities).description
                }
            }
        }
    }

    /// Replaces sessions by the addresses of their clients.
    ///
    /// A server knows the client of a change only if it is connected there; the others know its
    /// session.
    private func naming(
        _ reports: [UsageReport], _ view: UsageView, _ request: HTTPRequest, _ caller: Caller
    ) async throws(ConsoleRefusal) -> [UsageReport] {
        let names = reports.flatMap(\.rows).flatMap { [$0.key, $0.partner] }
        let sessions = Set(names.compactMap { $0.flatMap { SessionID(named: $0) } })
        guard !sessions.isEmpty else { return reports }
        let addresses = try await addresses(of: Array(sessions), request, caller)
        return reports.map { report in
            report.renaming { name in
                guard let session = SessionID(named: name), let address = addresses[session] else {
                    return name
                }
                return view == .connection ? address : ConsoleResponder.host(of: address)
            }
        }
    }

    /// Returns the address without the port, as the accounting writes it.
    private static func host(of address: String) -> String {
        let host = address.lastIndex(of: ":").map { address[..<$0] } ?? address[...]
        return String(host.filter { $0 != "[" && $0 != "]" })
    }
}

extension SessionID {
    /// Reads the name that the accounting gives to the client of another server.
    fileprivate init?(named name: String) {
        let mark = "session 0x"
        guard name.hasPrefix(mark), let id = UInt64(name.dropFirst(mark.count), radix: 16) else {
            return nil
        }
        self.init(Int64(bitPattern: id))
    }
}

extension UsageReport {
    /// Whether a name is that of a kind of request; addresses and session ids have other characters.
    static func isKind(_ name: String) -> Bool {
        name.utf8.allSatisfy {
            ($0 | 0x20) >= 0x61 && ($0 | 0x20) <= 0x7a || $0 >= 0x30 && $0 <= 0x39
        }
    }

    /// Returns the report with other names; nil hides one.
    fileprivate func renaming(_ name: (String) -> String?) -> UsageReport {
        UsageReport(
            rows.map { row in
                Row(
                    key: row.key.flatMap(name), partner: row.partner.flatMap(name),
                    usage: row.usage,
                    load: row.load, quota: row.quota)
            }, total: total)
    }

    /// What one server tells another, with all figures in thousandths.
    var part: JSONValue {
        .fields([
            "rows": .list(
                rows.map { row in
                    .fields([
                        "key": JSONValue(row.key), "partner": JSONValue(row.partner),
                        "usage": row.usage.thousandths,
                        "load": .integer(Int((min(row.load, 1e6) * 1e6).rounded())),
                    ])
                }), "total": total.thousandths,
        ])
    }

    /// Reads what another server has told; nil if it is something else.
    init?(part: JSONValue) {
        guard let rows = part["rows"], let total = part["total"] else { return nil }
        self.init(
            rows.elements.map { row in
                Row(
                    key: row["key"]?.string, partner: row["partner"]?.string,
                    usage: Usage(thousandths: row["usage"] ?? .null),
                    load: row["load"]?.integer.map { Double(max(0, $0)) / 1e6 })
            }, total: Usage(thousandths: total))
    }
}

extension Usage {
    fileprivate var thousandths: JSONValue {
        .list(UsageFigure.allCases.map { .integer(Int(min(self[$0], 1e12) * 1000)) })
    }

    fileprivate init(thousandths: JSONValue) {
        self.init()
        for (figure, value) in zip(UsageFigure.allCases, thousandths.elements) {
            self[figure] = Double(max(0, value.integer ?? 0)) / 1000
        }
    }
}

extension UsageReport.Row {
    fileprivate var json: JSONValue {
        .fields([
            "key": JSONValue(key), "partner": JSONValue(partner),
            "requestsPerSecond": .decimal(usage[.requests]),
            "bytesPerSecond": .decimal(usage[.received] + usage[.sent]),
            "timeShare": .decimal(usage[.time]),
            "notificationsPerSecond": .decimal(usage[.notifications]),
            "sessionsPerSecond": .decimal(usage[.sessions]), "share": .decimal(share),
            "shareOf": .string("\(shareOf)"),
        ]).setting("quotaShare", quota.map(JSONValue.decimal))
    }
}
