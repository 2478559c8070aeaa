import Ensembles

/// Decides how long a command waits for a backup that has neither stored the data nor failed.
struct BackupPatience {
    /// The seconds in which the supervisor must start the backup, and in which a problem must go away.
    private static let start = 10.0
    /// The seconds in which a backup that runs must reach the servers.
    private static let connection = 60.0
    /// The seconds in which a backup with a former key stores its last stream, or gives up.
    private static let lastStream = 630.0

    private let outdated: Int32?
    /// When the backup was last seen at work.
    private var progress = 0.0

    /// `outdated` is the process that runs the backup with a former key.
    init(outdated: Int32?) { self.outdated = outdated }

    mutating func lasts(_ report: BackupReport, after seconds: Double) -> Bool {
        let isAtWork = report.pid == outdated ? seconds < Self.lastStream : report.isCopying
        if report.isRunning, isAtWork { progress = seconds }
        let isConnecting = report.isRunning && report.problem == nil
        return seconds - progress < (isConnecting ? Self.connection : Self.start)
    }
}
