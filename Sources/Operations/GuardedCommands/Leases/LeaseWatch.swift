import AviaryRecipes
import Synchronization
import SystemCalls

/// Tells the guard of a command how long the lease for it is certain.
final class LeaseWatch: Sendable {
    private let lease: Lease
    private let group: GuardedGroup
    private let plan: Mutex<HoldPlan>
    /// Whether another host can have the lease already.
    private let isGone = Atomic(false)

    /// Begins; `timeout` is that of the session in seconds.
    init(_ lease: Lease, _ group: GuardedGroup, timeout: Double) {
        (self.lease, self.group) = (lease, group)
        plan = Mutex(HoldPlan(timeout: timeout))
        update()
    }

    /// Ends the command, because the lease is lost.
    func end(_ loss: RecipeError) {
        // After a silence, the ensemble still keeps the lease for a moment, and the command can clean up.
        if loss.code != .silence { isGone.store(true, ordering: .relaxed) }
        update()
    }

    /// Tells the guard the news.
    ///
    /// Call this a few times a second.
    func update() {
        // In this order, a pause between the two clocks makes the limit earlier, and never later.
        let now = BootClock.seconds
        let left = ContinuousClock.now.duration(to: lease.trustedUntil) / .seconds(1)
        let isGone = isGone.load(ordering: .relaxed)
        switch plan.withLock({ $0.next(now: now, left: isGone ? nil : left) }) {
        case .prolong(let limit): group.prolong(limit)
        case .end(let limit):
            group.prolong(limit)
            group.release()
        case .replaceGuard: group.killGuard()
        }
    }
}
