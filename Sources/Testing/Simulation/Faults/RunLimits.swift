package import Quorum

/// The parts of a run that are left out.
///
/// They show which parts a failure needs.
///
/// The text has the format of `simulate --limits`: `until=1500000,without=1-3+7,operations=40`.
package struct RunLimits: Equatable, Sendable, CustomStringConvertible {
    /// How long the run has faults, in microseconds; nil for the default of the run.
    package var chaosTime: Int64?
    /// The numbers of the faults that are left out.
    package var omittedFaults: Set<Int> = []
    /// The maximum number of client operations; nil for no limit.
    package var operationCountMax: Int?
    /// Whether servers may crash between two effects of one event.
    package var hasSuddenDeaths = true
    /// The rules of failover that whole servers lack.
    package var absentRules: [FailoverRule] = []

    /// Creates limits that leave nothing out.
    package init() {}

    /// Parses limits; returns nil if the text is invalid.
    package init?(_ text: String) {
        for part in text.split(separator: ",") {
            let words = part.split(separator: "=", maxSplits: 1)
            let value = words.count == 2 ? words[1] : ""
            switch words[0] {
            case "until":
                guard let time = Int64(value), time >= 0 else { return nil }
                chaosTime = time
            case "operations":
                guard let count = Int(value), count >= 0 else { return nil }
                operationCountMax = count
            case "steady": hasSuddenDeaths = false
            case "no":
                guard let rule = FailoverRule(rawValue: String(value)) else { return nil }
                absentRules.append(rule)
            case "without":
                guard let numbers = RunLimits.numbers(value) else { return nil }
                omittedFaults = numbers
            default: return nil
            }
        }
    }

    private static func numbers(_ text: Substring) -> Set<Int>? {
        var numbers: Set<Int> = []
        for range in text.split(separator: "+") {
            let ends = range.split(separator: "-").compactMap { Int($0) }
            guard let first = ends.first, let last = ends.last, first <= last, last < 1 << 20 else {
                return nil
            }
            numbers.formUnion(first...last)
        }
        return numbers
    }

    /// The text for `init(_:)` and `simulate --limits`.
    package var description: String {
        var parts: [String] = []
        if let chaosTime { parts.append("until=\(chaosTime)") }
        if !omittedFaults.isEmpty { parts.append("without=" + RunLimits.ranges(omittedFaults)) }
        if let operationCountMax { parts.append("operations=\(operationCountMax)") }
        if !hasSuddenDeaths { parts.append("steady") }
        parts += absentRules.map { "no=\($0)" }
        return parts.joined(separator: ",")
    }

    private static func ranges(_ numbers: Set<Int>) -> String {
        var ranges: [ClosedRange<Int>] = []
        for number in numbers.sorted() {
            if let last = ranges.last, last.upperBound + 1 == number {
                ranges[ranges.count - 1] = last.lowerBound...number
            } else {
                ranges.append(number...number)
            }
        }
        return ranges.map {
            $0.count == 1 ? "\($0.lowerBound)" : "\($0.lowerBound)-\($0.upperBound)"
        }.joined(separator: "+")
    }
}
