/// What a leader with a quorum says about the other servers.
package struct LeaderReport: Equatable, Sendable {
    package let leader: Int
    /// The servers that are connected to it, and the leader itself.
    package let present: Set<Int>

    package init(leader: Int, learners: [Int]) {
        (self.leader, present) = (leader, Set(learners + [leader]))
    }
}

/// What supervisors remember about repairs; it outlives each of them.
package struct RepairLedger: Equatable, Sendable {
    /// When the latest attempts have begun, in seconds since 1970.
    package var attempts: [Double] = []
    /// The desired state of the open attempt, which tells it from the change of a person.
    package var goal: String?
    /// Why repairs have stopped; only a person clears this.
    package var failure: String?

    package init() {}

    /// Returns the attempts of the last day.
    package func attempts(before now: Double) -> [Double] { attempts.filter { now - $0 < 86_400 } }

    package mutating func begin(_ goal: String, now: Double) {
        (attempts, self.goal) = (attempts(before: now) + [now], goal)
    }
}

/// Decides when a supervisor replaces a server.
///
/// A server is away while the leader has no connection to it. That must be seen without a break for the
/// whole waiting time, so each new supervisor, and one that was cut off, waits anew.
package struct RepairPlanner: Sendable {
    /// What the supervisor knows at one moment.
    package struct Situation: Sendable {
        /// Seconds on a clock that never goes back, and since 1970.
        package var now: Double, wallTime: Double
        package var members: [Int]
        /// Nil if no leader answers.
        package var report: LeaderReport?
        /// Servers that a person has stopped or paused, and those that serve the supervisor's own probes.
        package var excused: Set<Int> = []
        /// Whether another command holds the lock for changes.
        package var isLocked = false
        /// The desired state of a change that is not complete.
        package var openGoal: String?
        package var ledger = RepairLedger()

        package init(now: Double, wallTime: Double, members: [Int], report: LeaderReport?) {
            (self.now, self.wallTime, self.members, self.report) = (now, wallTime, members, report)
        }
    }

    package enum Decision: Equatable, Sendable {
        case rest
        /// These servers are away, but not yet for the waiting time.
        case wait([Int])
        /// These servers are away, but the unfinished change of a person holds their repair up.
        case held([Int])
        /// Replace one of these servers.
        case replace([Int])
        /// Continue the attempt that another supervisor has begun.
        case resume
        /// This server needs a repair, and the budget has none left.
        case giveUp(Int)
    }

    private var awaySince: [Int: Double] = [:]
    private var lastLook = -Double.infinity

    package init() {}

    /// Returns the next step; `budget` is the most attempts in a day.
    package mutating func decide(_ seen: Situation, waitingTime: Double, budget: Int) -> Decision {
        guard seen.ledger.failure == nil, !seen.isLocked, let report = seen.report else {
            return .rest
        }
        let away = seen.members.filter {
            !report.present.contains($0) && !seen.excused.contains($0)
        }
        if let goal = seen.openGoal {
            awaySince = [:]
            return goal == seen.ledger.goal ? .resume : away.isEmpty ? .rest : .held(away)
        }
        // An election is no break. During a longer pause, a server may have come and gone.
        if seen.now - lastLook > min(30, waitingTime / 3) { awaySince = [:] }
        lastLook = seen.now
        awaySince = away.reduce(into: [:]) { $0[$1] = awaySince[$1] ?? seen.now }
        let due = away.filter { seen.now - (awaySince[$0] ?? seen.now) >= waitingTime }
        guard let first = due.first else { return away.isEmpty ? .rest : .wait(away) }
        return seen.ledger.attempts(before: seen.wallTime).count < budget
            ? .replace(due) : .giveUp(first)
    }
}
