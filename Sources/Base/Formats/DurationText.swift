// The one reader of durations, for the options of the shell and of all other commands.

/// Durations as people type them: `10s`, `500ms`, `1m30s`, `1.5 h`, `2 weeks`.
package enum DurationText {
    private static let units: [(names: [Substring], milliseconds: Double)] = [
        (["ms", "millisecond", "milliseconds"], 1),
        (["s", "sec", "second", "seconds"], 1000),
        (["m", "min", "minute", "minutes"], 60_000),
        (["h", "hour", "hours"], 3_600_000),
        (["d", "day", "days"], 86_400_000),
        (["w", "week", "weeks"], 604_800_000),
    ]
    /// A billion seconds.
    private static let millisecondsMax = 1e12

    /// Returns the milliseconds of a duration, rounded up; nil for other texts.
    ///
    /// `bareUnit` is the number of milliseconds that a number without a unit counts. If it is nil,
    /// the duration needs a unit.
    package static func milliseconds(_ text: String, bareUnit: Double?) -> Int64? {
        let total: Double? =
            if let number = Double(text) { bareUnit.map { number * $0 } } else { sum(text) }
        guard let total, total >= 0, total <= millisecondsMax else { return nil }
        // The product of a decimal fraction can be slightly too high: 1.1 * 1000.
        return Int64(((total * 1000).rounded() / 1000).rounded(.up))
    }

    /// Adds up numbers with units, each unit smaller than the one before.
    private static func sum(_ text: String) -> Double? {
        var rest = text.drop { $0 == " " }
        var total: Double?
        var previous = Double.infinity
        while !rest.isEmpty {
            let digits = rest.prefix { $0.isNumber || $0 == "." }
            rest = rest.dropFirst(digits.count).drop { $0 == " " }
            let name = rest.prefix { $0.isLetter }
            rest = rest.dropFirst(name.count).drop { $0 == " " }
            guard let number = Double(digits),
                let unit = units.first(where: { $0.names.contains(name) })?.milliseconds,
                unit < previous
            else { return nil }
            (total, previous) = ((total ?? 0) + number * unit, unit)
        }
        return total
    }
}
