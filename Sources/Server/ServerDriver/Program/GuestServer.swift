package import AviaryRecords
import NIOConcurrencyHelpers
package import ServerCore
package import Storage

/// A server inside another program, such as the observer of a backup.
///
/// It opens no port, and ignores the signals of the process. The program looks at it and stops it,
/// and all history in its directories stays: one that does not continue the present one goes to new
/// directories.
package final class GuestServer: Sendable {
    /// How far the server is.
    package struct Condition: Equatable, Sendable {
        /// Whether it has everything that its leader has committed.
        package var isInStep = false
        /// Whether it gets the data or the missed changes from its leader now.
        package var isCopying = false
        /// The last transaction that it has applied.
        package var last = Zxid.zero
        /// When its leader was last heard, in milliseconds of the monotonic clock; nil without a
        /// leader.
        package var leaderHeard: Int64?
        /// What tells its leader's ensemble from others; nil if that leader tells nothing.
        package var ensemble: String?

        /// Creates the condition of a server that has not started yet.
        package init() {}
    }

    /// Gets the messages of the server's log.
    let report: @Sendable (LogLevel, String) -> Void
    let successor: @Sendable () throws(StorageError) -> DataDirectories
    let control = ServerControl()
    private let condition = NIOLockedValueBox(Condition())

    /// Creates a server that runs once.
    ///
    /// `successor` makes the directories for a history that does not continue the present one. The
    /// server goes on there.
    package init(
        report: @escaping @Sendable (LogLevel, String) -> Void,
        successor: @escaping @Sendable () throws(StorageError) -> DataDirectories
    ) {
        self.report = report
        self.successor = successor
    }

    /// Runs the server of a zoo.cfg until it is stopped, and returns its exit code.
    package func run(configurationPath: String) -> Int32 {
        ServerProgram.run(configurationPath: configurationPath, guest: self)
    }

    /// Asks the server to end.
    package func stop() { control.stop() }

    /// Returns what the last call has asked for, and asks again.
    ///
    /// A server that reads a large database does not answer at once.
    package func look() -> Condition {
        control.ask { [known = condition] host in
            let shown = host.replica.shown
            var condition = Condition()
            condition.last = shown.lastZxid
            if case .observing = shown.role { condition.isInStep = true }
            condition.isCopying = shown.status?.phase == .synchronization
            condition.leaderHeard = shown.status?.leaderHeard
            condition.ensemble = shown.status?.leaderEnsemble
            known.withLockedValue { $0 = condition }
        }
        var last = condition.withLockedValue { $0 }
        if !control.isRunning { last.isInStep = false }
        return last
    }

    /// Begins a snapshot in the background, if the server is in step.
    package func takeSnapshot() {
        control.ask { $0.tell { $0.snapshotWanted($1) } }
    }
}
