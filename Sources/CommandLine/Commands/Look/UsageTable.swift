import DataHistory
import Ensembles
import Formats
import ServerCore

/// The heaviest users of an ensemble as a table.
///
/// Paths come from clients, and a server can answer anything. So no text is shown as it came.
struct UsageTable {
    /// The most rows.
    private static let rowCountMax = 20
    /// The delay from which the table has a column for delays, in milliseconds.
    private static let delayMin = 5

    private let usage: EnsembleUsage

    init(_ usage: EnsembleUsage) { self.usage = usage }

    /// The table for a live view.
    var picture: LiveView.Picture {
        LiveView.Picture(title: "\(usage.name) by \(usage.view.rawValue)", json: usage.json) {
            text(width: $0)
        }
    }

    /// Returns the table, and below it what it does not include.
    ///
    /// A line of the table has at most `width` characters; nil means any number.
    func text(width: Int?) -> String {
        // Beside heavy users, those that matter little are no news.
        let weightMin = min(0.005, (usage.report.rows.map(\.weight).max() ?? 0) / 20)
        let rows = usage.report.rows.prefix(UsageTable.rowCountMax)
            .filter { $0.weight >= weightMin || usage.view == .application }
        var lines =
            rows.isEmpty
            ? [nothing] : TextTable(columns: columns(of: rows, width: width)).lines(width: width)
        let notes = notes
        if !notes.isEmpty { lines += [""] + notes }
        return lines.joined(separator: "\n")
    }

    /// The text instead of an empty table.
    private var nothing: String {
        if usage.isUnknown { return "no server tells it" }
        return usage.view == .watch
            ? "no change has notified a client in the last seconds"
            : "nothing has happened in the last seconds"
    }

    private var notes: [String] {
        var notes = usage.silent.map {
            "server \($0.server) is not included: \(HistoryText.line(Array($0.reason.utf8)))"
        }
        if usage.hidesAddresses {
            notes.append(
                "The servers show addresses to their administrator only"
                    + (usage.hasCredential
                        ? ", and this user:password is not the administrator's"
                        : ": --credential FILE names a file with user:password"))
        }
        return notes
    }

    private func columns(
        of rows: [UsageReport.Row], width: Int?
    ) -> [TextTable.Column] {
        // Long paths are shortened, so that two of them leave room for the metrics.
        let textMax = width.map { max(16, $0 / 3) }
        func texts(
            _ text: (UsageReport.Row) -> String?, unnamed: String = "hidden"
        ) -> [String] {
            rows.map { row in
                let line = text(row).map { HistoryText.line(Array($0.utf8)) } ?? unnamed
                return textMax.map { UsageTable.shortened(line, to: $0) } ?? line
            }
        }
        func numbers(
            _ title: String, _ rank: Int, _ cell: (Usage) -> String
        ) -> TextTable.Column {
            TextTable.Column(
                title: title, rank: rank, isNumber: true, cells: rows.map { cell($0.usage) })
        }
        let notified = numbers("NOTIFIED/S", 4) { UsageTable.number($0[.notifications]) }
        let requests = [
            numbers("REQ/S", 2) { UsageTable.number($0[.requests]) },
            numbers("IN/S", 3) { UsageTable.bytes($0[.received]) },
            numbers("OUT/S", 3) { UsageTable.bytes($0[.sent]) },
            numbers("TIME", 3) { "\(Int(($0[.time] * 100).rounded()))%" },
        ]
        let connects = numbers("CONNECTS/S", 4) { UsageTable.number($0[.sessions]) }
        let metrics =
            switch usage.view {
            case .application: [UsageTable.quotas(of: rows)] + requests
            case .client: requests + [notified, connects]
            case .connection: requests + [notified]
            case .path, .kind: requests
            case .watch: [notified]
            }
        let delayed = TextTable.Column(
            title: "DELAYED", rank: 1, isNumber: true, cells: rows.map { "\($0.delay) ms" })
        let isAnyDelayed = rows.contains { $0.delay >= UsageTable.delayMin }
        let isWatch = usage.view == .watch
        return [
            TextTable.Column(title: title, rank: 0, cells: texts(\.key)),
            TextTable.Column(title: "SHARE", rank: 0, cells: rows.map(UsageTable.share)),
        ] + metrics + (isAnyDelayed ? [delayed] : []) + [
            TextTable.Column(
                title: isWatch ? "CHANGED BY" : "MAINLY", rank: 1,
                cells: texts(\.partner, unnamed: severalPartners))
        ]
    }

    private static func quotas(of rows: [UsageReport.Row]) -> TextTable.Column {
        TextTable.Column(
            title: "QUOTA", rank: 0, isNumber: true,
            cells: rows.map { $0.quota.map { "\(Int(($0 * 100).rounded()))%" } ?? "-" })
    }

    /// The words for partners of which none has most of the use.
    private var severalPartners: String {
        switch usage.view {
        case .application: "-"
        case .client, .connection: "several requests"
        case .path, .watch, .kind: usage.hidesAddresses ? "hidden" : "several clients"
        }
    }

    private var title: String {
        switch usage.view {
        case .application: "APPLICATION"
        case .client, .connection: "CLIENT"
        case .path, .watch: "PATH"
        case .kind: "REQUEST"
        }
    }

    /// Returns the share in words, such as `93% of the bytes out`.
    private static func share(_ row: UsageReport.Row) -> String {
        let name =
            switch row.shareOf {
            case .requests: "requests"
            case .received: "bytes in"
            case .sent: "bytes out"
            case .time: "time"
            case .notifications: "notified"
            case .sessions: "connects"
            }
        return "\(Int((row.share * 100).rounded()))% \(name)"
    }

    /// Leaves out the middle of a long text.
    static func shortened(_ text: String, to size: Int) -> String {
        guard text.count > size else { return text }
        let end = (size - 1) / 2
        return "\(text.prefix(size - 1 - end))…\(text.suffix(end))"
    }

    /// Returns a number with a decimal if it is small.
    static func number(_ value: Double) -> String {
        guard value.magnitude < 1e15 else { return "?" }
        let tenths = Int((value * 10).rounded())
        return tenths < 100 && tenths % 10 != 0
            ? "\(tenths / 10).\(tenths % 10)" : "\(Int(value.rounded()))"
    }

    /// Returns a number of bytes with a unit, such as `1.5M`.
    static func bytes(_ value: Double) -> String {
        var value = value
        for unit in ["", "k", "M"] {
            if value < 999.5 { return number(value) + unit }
            value /= 1000
        }
        return number(value) + "G"
    }
}
