import Ensembles

/// Decides how long a command waits for a backup that has neither stored the data nor failed.
struct BackupPatience {
    /// The seconds in which the supervisor must start the backup.
    private static let start = 10.0
    /// The seconds in which a backup that runs must reach the servers; it tries at least once a minute.
    private static let connection = 70.0
    /// The seconds for the last stream of a backup with a former key, and for a copy that has a problem.
    private static let doubt = 630.0

    private let outdated: Int32?
    /// When the backup was last seen at work.
    private var progress = 0.0

    /// `outdated` is the process that runs the backup with a former key.
    init(outdated: Int32?) { self.outdated = outdated }

    mutating func lasts(_ report: BackupReport, after seconds: Double) -> Bool {
        guard report.isRunning else { return seconds - progress < Self.start }
        let isCopying = report.isCopying && report.time - (report.written ?? 0) < 10_000
        if isCopying && report.problem == nil
            || (isCopying || report.pid == outdated) && seconds < Self.doubt
        {
            progress = seconds
        }
        return seconds - progress < Self.connection
    }
}
