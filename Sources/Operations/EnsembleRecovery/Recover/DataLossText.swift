import DataHistory
package import Formats
import Salvage

/// What a recovery keeps and what may be missing, for people and for programs.
package struct DataLossText: Equatable {
    private static let pathsShown = 20

    /// The text for people.
    package let text: String
    /// The same for programs.
    package let fields: [JSONValue.Field]

    init(text: String, fields: [JSONValue.Field]) {
        self.text = text
        self.fields = fields
    }

    init(_ report: DataLossReport, _ disks: DisksLeft) {
        // The name of the place with the best history.
        let source = disks.sources[report.source].name
        // If nothing is missing, later transactions were never acknowledged.
        let later = report.isComplete ? LaterWrites() : disks.writes(after: report.last)
        let rejected = disks.remains.indices.filter { disks.remains[$0].isRejected }.map {
            "\nThe data of \(disks.sources[$0].name) has differed from that of the other servers, so "
                + ($0 == report.source ? "check the tree afterwards." : "it is not used.")
        }
        text = DataLossText.text(report, source, later) + rejected.joined()
        fields = DataLossText.fields(report, source, later)
    }

    private static func text(_ report: DataLossReport, _ source: String, _ later: LaterWrites)
        -> String
    {
        let time = report.time.map { " of \(HistoryText.time($0))" } ?? ""
        var lines = [
            "The best history that is left is that of \(source). It ends with \(report.last)\(time)."
        ]
        if report.isComplete {
            lines.append(
                "No acknowledged write is missing. "
                    + (report.endsSessions
                        ? "All sessions expire, and their ephemeral znodes with them."
                        : "Sessions and ephemeral znodes stay."))
        } else {
            lines.append(
                "Acknowledged writes after that may be missing. So all sessions expire, and their "
                    + "ephemeral znodes with them.")
        }
        if let end = report.partlyThrough {
            lines.append(
                "A part of the writes after that, up to \(end), is there and stays: the snapshot has "
                    + "them, and the log is damaged. Of a write to several znodes, some may be missing."
            )
        }
        if let promise = report.laterLeader {
            lines.append(
                "Server \(promise.server) knows of a later leader, in epoch \(promise.epoch).")
        }
        if let change = report.laterMembers {
            lines.append("The members were changed later, by \(change).")
        }
        if later.count > 0 {
            lines.append(
                "\(later.count.counted("later transaction")), up to \(later.last) of "
                    + "\(HistoryText.time(later.time)), can be seen but not kept:")
            lines += later.changed.prefix(DataLossText.pathsShown).map {
                "  " + HistoryText.line($0.bytes)
            }
            let rest = later.changed.count - DataLossText.pathsShown
            if rest > 0 { lines.append("  and \(rest.counted("other znode"))") }
        }
        return lines.joined(separator: "\n")
    }

    private static func fields(
        _ report: DataLossReport, _ source: String, _ later: LaterWrites
    ) -> [JSONValue.Field] {
        [
            JSONValue.Field("source", .string(source)),
            JSONValue.Field("last", .string(report.last.description)),
            JSONValue.Field("time", JSONValue(report.time.map(HistoryText.time))),
            JSONValue.Field("complete", .bool(report.isComplete)),
            JSONValue.Field("partlyThrough", JSONValue(report.partlyThrough?.description)),
            JSONValue.Field(
                "laterLeader", JSONValue(report.laterLeader.map { Int($0.epoch.rawValue) })),
            JSONValue.Field(
                "later",
                .list(later.changed.map { .string($0.string.description) })),
        ]
    }
}
