import AviaryJute
package import AviaryRecords
import Configuration
import Formats
import Tree

// The command `top`: who uses this server.

extension Replica {
    /// Returns the heaviest users of this server.
    ///
    /// Addresses are only for administrators. Other callers see paths as far as these identities can
    /// know them.
    package func usage(
        by view: UsageView, for identities: [Identity], isAdministrator: Bool, _ now: Moment
    ) -> UsageReport {
        self.now = now
        let (rows, total) = accounting.reading(view, now)
        func shown(_ path: Path) -> String {
            (isAdministrator ? path : visiblePath(path, credentials: identities)).description
        }
        func text(_ subject: UsageSubject) -> String? {
            switch subject {
            case .kind(let type): return type.name
            case .path(let path): return shown(path)
            case .request(let type, let path?) where path.isValid:
                return "\(type.name) \(shown(path))"
            case .request(let type, _): return type.name
            case .application, .client, .connection, .session:
                return isAdministrator ? subject.address : nil
            }
        }
        let delays = delays(by: view)
        // An idle application has a row too.
        let shares = quotaShares
        let named = (view == .application && isAdministrator ? policy.applications.all : []).map {
            UsageReport.Row(key: $0.name, partner: nil, usage: Usage(), quota: shares[$0.name])
        }
        return UsageReport(
            rows.compactMap { row, load in
                // Clients can ask for anything. Only a path that a znode can have is safe in a log.
                if case .path(let path) = row.subject, !path.isValid { return nil }
                return UsageReport.Row(
                    key: text(row.subject), partner: row.partner.flatMap(text), usage: row.usage,
                    load: load, delay: delays[row.subject] ?? 0)
            } + named, total: total)
    }

    /// Returns the longest recent wait of each delayed client or connection.
    private func delays(by view: UsageView) -> [UsageSubject: Int64] {
        guard view == .client || view == .connection else { return [:] }
        var delays: [UsageSubject: Int64] = [:]
        for connection in clients.unordered {
            let delay = connection.share.delay(now: now.monotonicMilliseconds)
            guard delay > 0 else { continue }
            let subject = view == .client ? connection.usageClient : connection.usageSubject
            delays[subject] = max(delays[subject] ?? 0, delay)
        }
        return delays
    }

    /// Answers the command `top`.
    ///
    /// `by` names the table. `sessions` are ids: the answer has the addresses of those that are
    /// connected here. A server knows only the session of a change that came through another server.
    func usageAnswer(
        _ parameters: [String: String], for identities: [Identity], isAdministrator: Bool
    ) -> AdminAnswer {
        let name = parameters["by"] ?? UsageView.client.rawValue
        guard let view = UsageView(rawValue: name) else {
            let names = UsageView.allCases.map(\.rawValue).joined(separator: ", ")
            return AdminAnswer(error: "by=\(name) is none of: \(names)", status: 400)
        }
        let report = usage(by: view, for: identities, isAdministrator: isAdministrator, now)
        var fields = [
            JSONValue.Field("by", .string(name)),
            JSONValue.Field("rows", .list(report.rows.map(\.value))),
            JSONValue.Field("total", .object(report.total.fields)),
        ]
        if !isAdministrator {
            fields.append(
                JSONValue.Field(
                    "addresses",
                    .string(
                        "hidden: send an Authorization header, as for the command snapshot, to see "
                            + "them")))
        } else if let sessions = parameters["sessions"] {
            fields.append(JSONValue.Field("clients", .object(addresses(of: sessions, view))))
        }
        return AdminAnswer(fields)
    }

    /// Returns the addresses of the sessions that are connected here, as they are in a table.
    private func addresses(of sessions: String, _ view: UsageView) -> [JSONValue.Field] {
        sessions.split(separator: ",").compactMap { name in
            guard name.hasPrefix("0x"), let id = UInt64(name.dropFirst(2), radix: 16),
                let connection = clients[SessionID(Int64(bitPattern: id))]
            else { return nil }
            let subject = view == .connection ? connection.usageSubject : connection.usageClient
            return JSONValue.Field(String(name), JSONValue(subject.address))
        }
    }

    /// The heaviest users that every caller may know, for Prometheus.
    ///
    /// There are at most five of each kind, and only those with a real share. So the number of time
    /// series stays small.
    var heaviestSamples: [MetricSample] {
        func rows(_ view: UsageView) -> [UsageReport.Row] {
            usage(by: view, for: [], isAdministrator: false, now).rows
        }
        func samples(_ view: String, _ label: String?, _ weight: Double, _ usage: Usage)
            -> [MetricSample]
        {
            let figures = [("share", weight)] + UsageFigure.allCases.map { ($0.field, usage[$0]) }
            return figures.map { name, value in
                MetricSample(
                    "heaviest_\(view)_\(name)", label: label.map { ByteString($0) },
                    .decimal(value.rounded3))
            }
        }
        let client = rows(.client).first
        var all = samples("client", nil, client?.weight ?? 0, client?.usage ?? Usage())
        for view in [UsageView.kind, .path, .watch] {
            let heaviest = rows(view).filter { $0.weight >= 0.1 }.prefix(5)
            // The lines of one metric must follow each other.
            all += heaviest.flatMap { samples(view.rawValue, $0.key, $0.weight, $0.usage) }
                .sorted { $0.name < $1.name }
        }
        return all
    }
}

extension UsageSubject {
    /// The address of a client.
    ///
    /// For one that is connected to another server, its session: `session 0x100000002a`.
    fileprivate var address: String? {
        switch self {
        case .client(let address): AddressCredential.text(of: address)
        case .connection(let address, let port): "\(AddressCredential.text(of: address)):\(port)"
        case .session(let session): session == .none ? "the ensemble itself" : "session \(session)"
        case .application(let name): name
        case .path, .kind, .request: nil
        }
    }
}

extension UsageReport.Row {
    fileprivate var value: JSONValue {
        .object(
            [
                JSONValue.Field("key", JSONValue(key)),
                JSONValue.Field("partner", JSONValue(partner)),
                JSONValue.Field("share", .formatted(share.rounded3)),
                JSONValue.Field("share_of", .string("\(shareOf)")),
                JSONValue.Field("load", .formatted("\((load * 1e6).rounded() / 1e6)")),
                JSONValue.Field("delayed_ms", .number(delay)),
            ] + usage.fields
        ).setting("quota_share", quota.map { .formatted($0.rounded3) })
    }
}

extension UsageFigure {
    /// The name of the figure in the answer of the command.
    package var field: String {
        switch self {
        case .requests: "requests_per_second"
        case .received: "bytes_received_per_second"
        case .sent: "bytes_sent_per_second"
        case .time: "time_share"
        case .notifications: "notifications_per_second"
        case .sessions: "sessions_per_second"
        }
    }
}

extension Usage {
    fileprivate var fields: [JSONValue.Field] {
        UsageFigure.allCases.map { JSONValue.Field($0.field, .formatted(self[$0].rounded3)) }
    }
}

extension Double {
    /// The number with at most three decimals.
    fileprivate var rounded3: String { "\((self * 1000).rounded() / 1000)" }
}
