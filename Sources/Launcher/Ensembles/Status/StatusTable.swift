// The status as a table for people: one row per server, and as many columns as fit the terminal.

import Configuration
import Formats
import Messages
import ServerProbes

/// Formats the status of an ensemble as a table.
package struct StatusTable {
    private let status: EnsembleStatus
    private let earlier: EnsembleStatus?
    private let isLive: Bool

    /// Prepares a table.
    ///
    /// With `isLive`, the load is more important than the state of the database. Rates need an
    /// earlier status.
    package init(
        _ status: EnsembleStatus, since earlier: EnsembleStatus? = nil, isLive: Bool = false
    ) {
        self.status = status
        self.earlier = earlier
        self.isLive = isLive
    }

    /// Returns the table, and the state of the quorum below it.
    ///
    /// A line has at most `width` characters; nil means any number.
    package func text(width: Int? = nil, isColoured: Bool = false) -> String {
        var lines = TextTable(columns: columns).lines(width: width) { title, row in
            isColoured && title == "STATE" ? StatusTable.colour(of: status.servers[row]) : nil
        }
        let summary = status.summary.plainText
        let isShort = !status.hasQuorum
        lines += ["", isColoured && isShort ? "\u{1b}[31m\(summary)\u{1b}[0m" : summary]
        if let backup = status.backup { lines.append(backup.text) }
        return lines.joined(separator: "\n")
    }

    private var columns: [TextTable.Column] {
        let servers = status.servers
        let leader = status.leader
        func column(
            _ title: String, _ rank: Int, isNumber: Bool = false,
            _ cell: (ServerStatus) -> String?
        ) -> TextTable.Column {
            TextTable.Column(
                title: title, rank: rank, isNumber: isNumber, cells: servers.map { cell($0) ?? "-" }
            )
        }
        let shares = status.processorShares(since: earlier)
        let rates = earlier.map(status.requestRates) ?? []
        let load = [
            TextTable.Column(
                title: "REQ/S", rank: 0, isNumber: true,
                cells: servers.indices.map {
                    rates.indices.contains($0)
                        ? rates[$0].map { "\(Int($0.rounded()))" } ?? "-" : "-"
                }),
            column("QUEUED", 1, isNumber: true) { $0.outstanding.map(String.init) },
        ]
        let process = [
            column("PID", isLive ? 6 : 9, isNumber: true) { $0.pid.map { String($0) } },
            TextTable.Column(
                title: "CPU", rank: isLive ? 0 : 6, isNumber: true,
                cells: shares.map { $0.map { "\(Int($0.rounded()))%" } ?? "-" }),
            column("MEMORY", isLive ? 0 : 6, isNumber: true) {
                $0.usage.map { "\(($0.residentBytes + (1 << 19)) >> 20)M" }
            },
        ]
        return [
            column("ID", 0, isNumber: true) { String($0.id) },
            column("ROLE", 3) { $0.role(in: status.committed) },
            column("STATE", 0) { $0.state },
            column("CLIENTS AT", isLive ? 8 : 0) { $0.clientAddress },
        ] + (isLive ? load : []) + [
            column("ZXID", isLive ? 5 : 2) { $0.zxid },
            column("LAG", 0, isNumber: true) { server in
                leader.flatMap { server.lag(behind: $0) }.map(String.init)
            },
            column("EPOCH", 7, isNumber: true) { $0.epoch.map(String.init) },
            column("SESSIONS", 0, isNumber: true) { $0.sessions.map(String.init) },
            column("LATENCY MS", isLive ? 2 : 5) { $0.latency },
            column("CONFIG", 8) { $0.configurationVersion },
        ] + process
    }

    private static func colour(of server: ServerStatus) -> String {
        switch server.mode {
        case "leader", "standalone": "\u{1b}[1;32m"
        case "follower": "\u{1b}[32m"
        case "observer": "\u{1b}[36m"
        default: server.pid == nil ? "\u{1b}[31m" : "\u{1b}[33m"
        }
    }
}
