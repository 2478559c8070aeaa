import AviaryRecords
import DataHistory
import Formats
import Salvage

/// What a recovery notes before it replaces the first data, in case it is interrupted.
struct RecoveryNote: Equatable {
    /// The servers that were given up.
    var lost: Set<ServerID>
    /// The options to type again.
    var options: String
    var attempt: LostMajority.Attempt
    /// The report as the user has seen it.
    var text: DataLossText

    init(
        lost: Set<ServerID>, options: String, attempt: LostMajority.Attempt, text: DataLossText
    ) {
        self.lost = lost
        self.options = options
        self.attempt = attempt
        self.text = text
    }

    /// Reads the line of a note; nil if it is none.
    init?(_ line: String) {
        guard let json = JSONValue(parsing: line), let report = json["bill"],
            case .zxid(let last)? = report["last"]?.string.flatMap({ Moment($0) }),
            let epoch = json["latestEpoch"]?.integer.flatMap({ Int32(exactly: $0) })
        else { return nil }
        var partlyThrough: Zxid?
        if case .zxid(let end)? = report["partlyThrough"]?.string.flatMap({ Moment($0) }) {
            partlyThrough = end
        }
        lost = Set((json["lost"]?.elements ?? []).compactMap(\.integer).map { ServerID(Int64($0)) })
        options = json["options"]?.string ?? ""
        attempt = LostMajority.Attempt(
            report: DataLossReport(
                source: 0, last: last, isComplete: report["complete"] == .bool(true),
                partlyThrough: partlyThrough), latestEpoch: Epoch(epoch))
        text = DataLossText(text: json["text"]?.string ?? "", fields: report.fields)
    }

    /// The note as one line.
    var line: String {
        JSONValue.fields([
            "options": .string(options),
            "lost": .list(lost.sorted().map { .integer(Int($0.rawValue)) }),
            "latestEpoch": .integer(Int(attempt.latestEpoch.rawValue)), "text": .string(text.text),
            "bill": .object(text.fields),
        ]).text
    }
}

extension LostMajority.Attempt {
    /// The attempt of an earlier release, which has noted nothing: the worst is assumed.
    static let unknown = LostMajority.Attempt(
        report: DataLossReport(source: 0, last: .zero, isComplete: false), latestEpoch: .zero)
}
