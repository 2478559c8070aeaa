// A moment in the history of an ensemble, as people type it.

package import AviaryRecords

/// A transaction, or a time by the leader's clock.
package enum Moment: Equatable, Sendable {
    case zxid(Zxid)
    /// Milliseconds since 1970.
    case time(Int64)

    /// Reads `0x100000002`, `2026-12-23T06:17:05.5Z`, `2026-12-23 06:17:05,123 +0800`, `Wed Dec 23
    /// 06:17:05 UTC 2026`, `@1798005425` (seconds since 1970) or `1798005425123` (milliseconds); nil
    /// for other texts.
    ///
    /// Times without a zone are UTC, as in all output of aviary.
    package init?(_ text: String) {
        let text = text.filter { !$0.isNewline }
        if text.hasPrefix("0x") || text.hasPrefix("0X") {
            guard let number = UInt64(text.dropFirst(2), radix: 16), !text.contains("+") else {
                return nil
            }
            self = .zxid(Zxid(Int64(bitPattern: number)))
            return
        }
        if text.hasPrefix("@") {
            guard let seconds = Int64(text.dropFirst()), seconds.magnitude < 1 << 40 else {
                return nil
            }
            self = .time(seconds * 1000)
            return
        }
        // Other numbers could be zxids in decimal notation.
        if let time = Int64(text), (1_000_000_000_000..<3_000_000_000_000).contains(time) {
            self = .time(time)
            return
        }
        guard let time = Moment.time(Moment.numeric(text) ?? text) else { return nil }
        self = .time(time)
    }

    /// Whether a transaction with this zxid and time comes after the moment.
    package func isBefore(_ zxid: Zxid, _ time: Int64) -> Bool {
        switch self {
        case .zxid(let own): own < zxid
        case .time(let own): own < time
        }
    }

    /// Whether a transaction with this zxid and time comes before the moment.
    package func isAfter(_ zxid: Zxid, _ time: Int64) -> Bool {
        switch self {
        case .zxid(let own): own > zxid
        case .time(let own): own > time
        }
    }

    /// Rewrites the forms of `date`, Java and HTTP, which name the month; nil for other texts.
    private static func numeric(_ text: String) -> String? {
        let months = "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec".split(separator: " ")
        let words = text.split(separator: " ")
        guard words.count == 6 else { return nil }
        if let month = months.firstIndex(of: words[1]) {
            return "\(words[5])-\(month + 1)-\(words[2]) \(words[3]) \(words[4])"
        }
        return months.firstIndex(of: words[2]).map {
            "\(words[3])-\($0 + 1)-\(words[1]) \(words[4]) \(words[5])"
        }
    }

    /// Removes the zone from the end of a time, and returns its offset in milliseconds.
    ///
    /// Names of other zones than UTC stay, and make the time invalid: several zones are called CST.
    private static func takeZone(_ rest: inout Substring) -> Int64? {
        if let name = ["Z", "z", "UTC", "GMT"].first(where: { rest.hasSuffix($0) }) {
            rest.removeLast(name.count)
            return 0
        }
        guard let colon = rest.firstIndex(of: ":"),
            let sign = rest[colon...].firstIndex(where: { $0 == "+" || $0 == "-" })
        else { return 0 }
        let digits = rest[sign...].dropFirst().filter { $0 != ":" }
        guard digits.count == 2 || digits.count == 4, digits.allSatisfy(\.isNumber),
            let hours = Int64(digits.prefix(2)), let minutes = Int64("0" + digits.dropFirst(2)),
            hours < 24, minutes < 60
        else { return nil }
        let offset = (hours * 60 + minutes) * (rest[sign] == "+" ? 60_000 : -60_000)
        rest = rest[..<sign]
        return offset
    }

    private static func time(_ text: String) -> Int64? {
        var rest = Substring(text)
        while rest.first == " " { rest.removeFirst() }
        while rest.last == " " { rest.removeLast() }
        guard let offset = takeZone(&rest) else { return nil }
        while rest.last == " " { rest.removeLast() }
        let halves = rest.split(omittingEmptySubsequences: false) {
            $0 == "T" || $0 == "t" || $0 == " "
        }
        guard (1...2).contains(halves.count) else { return nil }
        let date = numbers(halves[0], "-", count: 3...3)
        guard let date, (1970...9999).contains(date[0]), (1...12).contains(date[1]),
            (1...daysOfMonth(date[0], date[1])).contains(date[2])
        else { return nil }
        let days = daysSince1970(date[0], date[1], date[2])
        guard halves.count == 2 else { return days * 86_400_000 - offset }
        let parts = halves[1].split(omittingEmptySubsequences: false) { $0 == "." || $0 == "," }
        guard parts.count <= 2, let clock = numbers(parts[0], ":", count: 2...3),
            (0..<24).contains(clock[0]), (0..<60).contains(clock[1])
        else { return nil }
        let second = clock.count == 3 ? clock[2] : 0
        var milliseconds: Int64 = 0
        if parts.count == 2 {
            guard let digits = fraction(parts[1]) else { return nil }
            milliseconds = digits
        }
        guard (0...60).contains(second) else { return nil }
        return days * 86_400_000 + clock[0] * 3_600_000 + clock[1] * 60_000 + second * 1000
            + milliseconds - offset
    }

    private static func fraction(_ digits: Substring) -> Int64? {
        guard !digits.isEmpty, digits.allSatisfy({ $0.isASCII && $0.isNumber }) else { return nil }
        return Int64((digits + "00").prefix(3))
    }

    private static func numbers(
        _ text: Substring, _ separator: Character, count: ClosedRange<Int>
    ) -> [Int64]? {
        let parts = text.split(separator: separator, omittingEmptySubsequences: false)
        guard count.contains(parts.count),
            parts.allSatisfy({ $0.allSatisfy { $0.isASCII && $0.isNumber } })
        else { return nil }
        let numbers = parts.compactMap { Int64($0) }
        return numbers.count == parts.count ? numbers : nil
    }

    private static func daysOfMonth(_ year: Int64, _ month: Int64) -> Int64 {
        let isLeap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0)
        return month == 2 ? (isLeap ? 29 : 28) : [4, 6, 9, 11].contains(month) ? 30 : 31
    }

    /// Counts the days in eras of 400 years that begin in March.
    private static func daysSince1970(_ year: Int64, _ month: Int64, _ day: Int64) -> Int64 {
        let year = month <= 2 ? year - 1 : year
        let era = year / 400
        let ofEra = year - era * 400
        let ofYear = (153 * ((month + 9) % 12) + 2) / 5 + day - 1
        return era * 146_097 + ofEra * 365 + ofEra / 4 - ofEra / 100 + ofYear - 719_468
    }
}
