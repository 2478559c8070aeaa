// Finds the heaviest users among any number of them, with a fixed number of rows.
//
// This is the algorithm Space-Saving (Metwally, Agrawal and El Abbadi 2005). If all rows are taken, a
// newcomer gets the lightest row, and starts with the weight of its former owner. So a user that comes
// again and again gets ahead of those that came once. A user with more than the `rowCountMax`th part of
// all weight always has a row. The figures of a row are not inherited: they may miss what came before
// its owner got the row, but are never too high.

/// The heaviest users of one kind, with what they have used.
struct HeavyHitters {
    /// The most rows.
    static let rowCountMax = 128
    /// The least weight that keeps a row.
    private static let weightMin = 1e-4

    struct Row: Sendable {
        var subject: UsageSubject
        /// The hash of the subject: most rows are passed over by one comparison.
        fileprivate var hash: Int
        var usage = Usage()
        fileprivate(set) var recent = RecentUsage()
        /// What decides who loses a row.
        fileprivate(set) var weight: Double
        /// What the subject comes with, such as the paths that a client reads.
        fileprivate var partners = MajorityVote()
        /// The kinds of its requests, whatever their paths.
        fileprivate var kinds = MajorityVote()

        /// What the subject mostly comes with.
        ///
        /// If a client sends one kind of request for many paths, it has no path. Nil if there is no
        /// main partner: an innocent client must not stand beside a path that many read.
        var partner: UsageSubject? { partners.winner ?? kinds.winner }

        fileprivate mutating func vote(for partner: UsageSubject, _ weight: Double) {
            partners.vote(for: partner, weight)
            guard case .request(let type, _) = partner else { return }
            kinds.vote(for: .request(type, nil), weight)
        }
    }

    private(set) var rows: [Row] = []

    /// Adds what a subject has used together with its partner.
    mutating func add(
        _ usage: Usage, weight: Double, to subject: UsageSubject, with partner: UsageSubject
    ) {
        let place = place(of: subject)
        rows[place].usage += usage
        rows[place].recent.add(usage)
        rows[place].weight += weight
        rows[place].vote(for: partner, weight)
    }

    /// Returns the row of a subject, which may be a new one.
    private mutating func place(of subject: UsageSubject) -> Int {
        let hash = subject.hashValue
        var lightest = 0
        for place in rows.indices {
            if rows[place].hash == hash, rows[place].subject == subject { return place }
            if rows[place].weight < rows[lightest].weight { lightest = place }
        }
        guard rows.count == HeavyHitters.rowCountMax else {
            rows.append(Row(subject: subject, hash: hash, weight: 0))
            return rows.count - 1
        }
        rows[lightest] = Row(subject: subject, hash: hash, weight: rows[lightest].weight)
        return lightest
    }

    /// Reduces everything to a part of it, because time has passed.
    ///
    /// `newSeconds`: the number of seconds that have begun.
    mutating func age(by factor: Double, newSeconds: Int64 = 0) {
        for place in rows.indices {
            for _ in 0..<newSeconds { rows[place].recent.beginSecond() }
            rows[place].usage *= factor
            rows[place].weight *= factor
            rows[place].partners.age(by: factor)
            rows[place].kinds.age(by: factor)
        }
        rows.removeAll { $0.weight < HeavyHitters.weightMin }
    }
}
