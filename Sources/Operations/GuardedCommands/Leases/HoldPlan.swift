/// Decides what a subcommand with a lease tells the guard of its command, a few times a second.
///
/// All times are seconds of the clock that also counts while the machine sleeps.
struct HoldPlan {
    /// What the subcommand must do.
    enum Action: Equatable {
        /// Let the command run until then.
        case prolong(GuardPlan.Limit)
        /// The lease is lost: let the guard end the command, at the latest at this limit.
        case end(GuardPlan.Limit)
        /// The guard does not end the command, for example because a signal has stopped it: do it without the guard.
        case replaceGuard
    }

    /// How long a guard may take to kill a command.
    static let killTimeout = 0.25

    /// The timeout of the session.
    let timeout: Double
    /// The last limit that the guard has got.
    private var limit = GuardPlan.Limit(asked: 0, killed: 0)
    /// When the lease was lost.
    private var lostAt: Double?

    init(timeout: Double) { self.timeout = timeout }

    /// Returns what to do now.
    ///
    /// `left` is how long the lease is certain. It is nil if another host can have the lease already.
    mutating func next(now: Double, left: Double?) -> Action {
        if lostAt == nil, let left, left > 0 {
            // The session lasts for another sixth of its timeout, and processes need some time to end.
            limit = GuardPlan.Limit(asked: now + left, killed: now + left + timeout / 8)
            return .prolong(limit)
        }
        if left == nil, limit.killed > now { limit = GuardPlan.Limit(asked: now, killed: now) }
        let lostAt = lostAt ?? now
        self.lostAt = lostAt
        // A guard that was paused with this process gets its time, too.
        let isLate = now >= max(lostAt, limit.killed) + HoldPlan.killTimeout
        return isLate ? .replaceGuard : .end(limit)
    }
}
