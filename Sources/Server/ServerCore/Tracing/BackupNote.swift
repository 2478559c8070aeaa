/// What a backup tells a server for its metrics, in a file of the data directory.
///
/// The file has times and no ages. So the lag grows when the backup dies, also after a restart or an
/// election.
package struct BackupNote: Equatable, Sendable {
    package static let fileName = "aviary-backup"

    /// Up to when the backup has everything, in milliseconds since 1970.
    package var complete: Int64
    /// The time of the last trial restore; 0 before the first one.
    package var tried: Int64
    package var hasPassed: Bool
    /// The id of the servers' secret that the backup has; 0 for none.
    package var secret: Int64 = 0

    package init(complete: Int64, tried: Int64, hasPassed: Bool) {
        (self.complete, self.tried, self.hasPassed) = (complete, tried, hasPassed)
    }

    /// Reads the file; later releases may add words.
    package init?(_ text: String) {
        let numbers = text.split(whereSeparator: \.isWhitespace).prefix(4).map { Int64($0) }
        let known = numbers.prefix(3).compactMap(\.self)
        guard known.count == 3, known.allSatisfy({ $0 >= 0 }) else { return nil }
        self.init(complete: known[0], tried: known[1], hasPassed: known[2] == 1)
        if numbers.count == 4 { secret = numbers[3] ?? 0 }
    }

    package var text: String {
        "\(complete) \(tried) \(hasPassed ? 1 : 0)\(secret == 0 ? "" : " \(secret)")\n"
    }

    func samples(at now: Int64) -> [MetricSample] {
        func age(_ time: Int64) -> MetricValue { .gauge((max(now, time) - time) / 1000) }
        let lag = MetricSample("backup_lag_seconds", age(complete))
        guard tried > 0 else { return [lag] }
        return [
            lag, MetricSample("backup_trial_ok", .gauge(hasPassed ? 1 : 0)),
            MetricSample("backup_trial_age_seconds", age(tried)),
        ]
    }
}

extension Replica {
    /// Takes the state of the backup; nil if there is none.
    package func examined(backup: BackupNote?) { warnings.backup = backup }
}
