// The heaviest users of a server or an ensemble, in order, as the command `top` shows them.

/// The heaviest users, with what they use in a second.
package struct UsageReport: Equatable, Sendable {
    /// One user.
    package struct Row: Equatable, Sendable {
        /// The address, path or kind of request; nil if the asker may not see it.
        package var key: String?
        /// What it mostly comes with, such as the request of a client; nil if nothing has most of its
        /// use, or if the asker may not see it.
        package var partner: String?
        package var usage: Usage
        /// The part of a server that this fills now, in the last two to three seconds.
        ///
        /// It decides the order.
        package var load: Double
        /// The longest wait of a client for its turn in the last seconds, in milliseconds.
        package var delay: Int64
        /// The used part of an application's quota; nil if it has none.
        package var quota: Double?
        /// The share of the total in the figure that matters most.
        package fileprivate(set) var share = 0.0
        /// The share for monitoring: a part of a light load counts less.
        package fileprivate(set) var weight = 0.0
        /// The figure with this share.
        package fileprivate(set) var shareOf = UsageFigure.requests

        /// Creates a row; `load` is nil if an earlier release does not tell it.
        package init(
            key: String?, partner: String?, usage: Usage, load: Double? = nil, delay: Int64 = 0,
            quota: Double? = nil
        ) {
            (self.delay, self.quota) = (delay, quota)
            self.key = key
            self.partner = partner
            self.usage = usage
            self.load = load ?? usage.load
        }

        fileprivate func compared(with total: Usage) -> Row {
            var row = self
            (row.shareOf, row.share, row.weight) = usage.largestShare(of: total)
            return row
        }

        fileprivate static func isHeavier(_ one: Row, _ other: Row) -> Bool {
            // When all is quiet, the use of the last seconds decides.
            (one.load, one.usage.load, other.key ?? "")
                > (other.load, other.usage.load, one.key ?? "")
        }
    }

    /// The users, the heaviest first.
    package let rows: [Row]
    /// What all users together use, also those without a row.
    package let total: Usage

    /// Puts rows in order, and joins those with the same key.
    package init(_ rows: [Row], total: Usage) {
        var joined: [Row] = []
        // The weight of each partner of a joined row.
        var partners: [[String?: Double]] = []
        var places: [String: Int] = [:]
        for row in rows {
            let place = row.key.flatMap { places[$0] } ?? joined.count
            if place == joined.count {
                if let key = row.key { places[key] = place }
                joined.append(row)
                partners.append([:])
            } else {
                joined[place].usage += row.usage
                joined[place].load += row.load
                joined[place].quota = joined[place].quota ?? row.quota
                joined[place].delay = max(joined[place].delay, row.delay)
            }
            partners[place][row.partner, default: 0] += row.usage.weight(in: total)
        }
        for (place, weights) in partners.enumerated() where weights.count > 1 {
            let half = weights.values.reduce(0, +) / 2
            joined[place].partner = weights.first { $0.value > half }?.key
        }
        self.rows = joined.map { $0.compared(with: total) }.sorted(by: Row.isHeavier)
        self.total = total
    }

    /// Adds up the reports of several servers.
    package init(sumOf reports: [UsageReport]) {
        var total = Usage()
        for report in reports { total += report.total }
        self.init(reports.flatMap(\.rows), total: total)
    }
}
