/// What a server offers its clients while it has no leader.
///
/// New clients first wait for the next leader. If none is elected, the server begins to serve
/// read-only clients, where `readonlymode.enabled` allows that. Times are monotonic milliseconds.
struct LeaderlessService {
    /// How long new clients wait after the loss of a leader.
    ///
    /// Most elections take less time, and a planned change of the leader always does. A client that
    /// comes later, or to a server without a quorum, is disconnected at once.
    static let patience: Int64 = 1000

    /// Whether this server serves read-only clients.
    private(set) var isReadOnly = false
    private var readOnlyAt: Int64?
    /// When the clients that wait for a leader are told that there is none; nil if no client waits.
    private var waitingUntil: Int64?

    var nextDeadline: Int64? {
        guard let readOnlyAt, let waitingUntil else { return readOnlyAt ?? waitingUntil }
        return min(readOnlyAt, waitingUntil)
    }

    /// Ends read-only mode.
    ///
    /// `restart`: when it begins again; nil if it does not.
    mutating func endReadOnlyMode(restart: Int64?) {
        isReadOnly = false
        readOnlyAt = restart
    }

    /// Begins read-only mode if its time has come.
    ///
    /// Returns whether it has begun now.
    mutating func beginReadOnlyMode(isLooking: Bool, now: Int64) -> Bool {
        guard let time = readOnlyAt, time <= now else { return false }
        readOnlyAt = nil
        isReadOnly = isLooking
        return isLooking
    }

    /// Lets a client wait until `deadline`.
    mutating func wait(until deadline: Int64) { waitingUntil = deadline }

    /// Whether clients have waited for long enough.
    func isWaitOver(now: Int64) -> Bool { waitingUntil.map { $0 <= now } ?? false }

    /// Ends the wait.
    ///
    /// Returns false if no client waits.
    mutating func endWaiting() -> Bool {
        defer { waitingUntil = nil }
        return waitingUntil != nil
    }
}
