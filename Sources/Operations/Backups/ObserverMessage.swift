// The lines in which an observer in a container tells its backup how it is. For example:
//
//     condition yes 0x10000002a 35
//     warning the connection to the leader is lost
//
// The observer runs from the image of the servers, which can be of another release. So these lines
// must not change.

internal import AviaryRecords
internal import DataHistory
internal import ServerDriver

/// A line from the observer to its backup.
enum ObserverMessage: Equatable, Sendable {
    /// How far it is, and how many milliseconds ago it has heard its leader.
    ///
    /// A container can have a clock of its own.
    case condition(isInStep: Bool, last: Zxid, heardBefore: Int64?)
    case warning(String)
    /// A part of the history has begun.
    case successor
    case ended(ObserverEnding)

    /// Describes a condition at a time, in milliseconds of the monotonic clock.
    init(_ condition: GuestServer.Condition, now: Int64) {
        self = .condition(
            isInStep: condition.isInStep, last: condition.last,
            heardBefore: condition.leaderHeard.map { max(0, now - $0) })
    }

    /// The line, without its end.
    var line: String {
        switch self {
        case .condition(let isInStep, let last, let heard):
            "condition \(isInStep ? "yes" : "no") \(last) \(heard.map(String.init) ?? "-")"
        case .warning(let text): "warning " + ObserverMessage.oneLine(text)
        case .successor: "successor"
        case .ended(let ending):
            "ended \(ending.code) \(ending.reason.map(ObserverMessage.oneLine) ?? "")"
        }
    }

    /// Reads a line; nil if it is none of these.
    init?(line: String) {
        let words = line.split(separator: " ", maxSplits: 1, omittingEmptySubsequences: false)
        let rest = words.count > 1 ? String(words[1]) : ""
        switch words[0] {
        case "condition":
            let fields = rest.split(separator: " ")
            guard fields.count == 3, case .zxid(let last)? = Moment(String(fields[1])) else {
                return nil
            }
            self = .condition(
                isInStep: fields[0] == "yes", last: last,
                heardBefore: Int64(fields[2]).map { min(max(0, $0), 1 << 40) })
        case "warning": self = .warning(rest)
        case "successor": self = .successor
        case "ended":
            let fields = rest.split(separator: " ", maxSplits: 1)
            guard let code = fields.first.flatMap({ Int32($0) }) else { return nil }
            self = .ended(
                ObserverEnding(code: code, reason: fields.dropFirst().first.map(String.init)))
        default: return nil
        }
    }

    private static func oneLine(_ text: String) -> String {
        String(text.map { $0.isNewline ? " " : $0 })
    }
}
