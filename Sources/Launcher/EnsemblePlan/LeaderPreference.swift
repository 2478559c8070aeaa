/// Decides when the leadership returns to a server with a higher priority.
///
/// That server must have followed the same leader for some time. Each move doubles this time, so a
/// server that fails whenever it leads causes few elections.
package struct LeaderPreference: Sendable {
    private static let steadySeconds = 30.0
    /// The seconds without a move after which earlier ones do not count.
    private static let memorySeconds = 7200.0
    /// The longest pause between two observations that is no break.
    private static let pauseMax = 10.0

    private var candidate: (id: Int, leader: Int, since: Double, seenAt: Double)?
    private var moves = (count: 0, last: -Double.infinity)

    package init() {}

    /// Returns the server that should lead now; `priorities` has the voters.
    ///
    /// `report` is nil without a leader, and while a change runs or is open.
    package mutating func decide(_ report: LeaderReport?, priorities: [Int: Int], now: Double)
        -> Int?
    {
        let best = priorities.filter { report?.present.contains($0.key) ?? false }
            .max { ($0.value, $0.key) < ($1.value, $1.key) }
        guard let report, let best, best.value > priorities[report.leader] ?? 0 else {
            candidate = nil
            return nil
        }
        let known = candidate.flatMap {
            $0.id == best.key && $0.leader == report.leader && now - $0.seenAt < Self.pauseMax
                ? $0.since : nil
        }
        candidate = (best.key, report.leader, known ?? now, now)
        if now - moves.last > Self.memorySeconds { moves.count = 0 }
        guard now - (known ?? now) >= Self.steadySeconds * Double(1 << min(moves.count, 7)) else {
            return nil
        }
        (moves, candidate) = ((moves.count + 1, now), nil)
        return best.key
    }
}
