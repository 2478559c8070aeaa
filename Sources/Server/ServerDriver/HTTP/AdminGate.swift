import Configuration
import ServerCore

/// Decides whether a snapshot may be taken or restored over HTTP, and limits how often.
final class AdminGate {
    private let settings: AdminConfiguration
    private var lastSnapshot: Int64?
    private var lastRestore: Int64?

    init(_ settings: AdminConfiguration) { self.settings = settings }

    /// Returns why no snapshot may be taken now.
    ///
    /// Returns nil if it may: the rate limit then begins.
    func refusalOfSnapshot(_ now: Moment) -> AdminAnswer? {
        guard settings.isSnapshotEnabled else {
            return AdminAnswer(error: "Snapshot command is disabled", status: 503)
        }
        return refusal(&lastSnapshot, now)
    }

    /// Returns why a restore would be refused now, or nil.
    ///
    /// The rate limit does not begin.
    func refusalOfNextRestore(_ now: Moment) -> AdminAnswer? {
        let last = lastRestore
        defer { lastRestore = last }
        return refusalOfRestore(now)
    }

    /// Returns why no snapshot may be restored now.
    ///
    /// Returns nil if it may: the rate limit then begins.
    func refusalOfRestore(_ now: Moment) -> AdminAnswer? {
        guard settings.isRestoreEnabled else {
            return AdminAnswer(error: "Restore command is disabled", status: 503)
        }
        return refusal(&lastRestore, now)
    }

    private func refusal(_ last: inout Int64?, _ now: Moment) -> AdminAnswer? {
        let time = now.monotonicMilliseconds
        if let last, time - last < settings.rateLimitMilliseconds {
            return AdminAnswer(
                error: "Rate limit reached: one in \(settings.rateLimitMilliseconds) ms "
                    + "(admin.rateLimiterIntervalInMS)", status: 429)
        }
        last = time
        return nil
    }
}
