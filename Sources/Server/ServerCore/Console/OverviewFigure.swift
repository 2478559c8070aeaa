/// A figure of the console's overview that not every server has; the raw value is its name in JSON.
package enum OverviewFigure: String, CaseIterable, Sendable {
    case memory, diskFree, certificateSecondsLeft, supervisorAgeSeconds
    case backupLagSeconds, backupTrialOk, backupTrialAgeSeconds

    /// The figures that are metrics, by their names.
    package static let byMetric: [String: OverviewFigure] = [
        "disk_free_bytes": .diskFree, "certificate_seconds_left": .certificateSecondsLeft,
        "backup_lag_seconds": .backupLagSeconds, "backup_trial_ok": .backupTrialOk,
        "backup_trial_age_seconds": .backupTrialAgeSeconds,
        "supervisor_heartbeat_age_seconds": .supervisorAgeSeconds,
    ]

    /// Finds the figures among the metrics; of two disks, the fuller one counts.
    package static func all(in samples: [MetricSample]) -> [OverviewFigure: Double] {
        var found: [OverviewFigure: Double] = [:]
        for sample in samples {
            guard let figure = byMetric[sample.name], let number = sample.number else { continue }
            found[figure] = min(number, found[figure] ?? number)
        }
        return found
    }
}
