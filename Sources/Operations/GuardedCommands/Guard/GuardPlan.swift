/// Decides when the guard of a command ends it.
///
/// A subcommand that holds a lock says again and again until when the lock is certain. If it stops saying so,
/// or ends, the command must end too: another host may soon get the lock. All times are seconds of one
/// clock.
struct GuardPlan: Equatable {
    /// Until when the command may run.
    struct Limit: Equatable {
        /// When the command is asked to end.
        var asked: Double
        /// When it is killed.
        ///
        /// The ensemble gives the lock to no other client before that.
        var killed: Double

        /// The limit of a command that ends only with its subcommand.
        static let none = Limit(asked: 1e12, killed: 1e12)
    }

    /// What the guard must do.
    enum Action: Equatable {
        /// Ask all processes of the command to end.
        case ask
        /// Kill all processes of the command, again and again until none is left.
        case kill
        /// Give up: the system does not let the guard kill them.
        case leave
    }

    private enum State: Equatable {
        /// The command needs no lock, and may outlive the subcommand.
        case free
        case holding(Limit)
        /// The command was asked to end, and is killed later.
        case ending(killed: Double)
        case killing(since: Double)
    }

    /// How long a command may take to end.
    static let endTimeout = 5.0

    private var state = State.free

    /// Whether the command may outlive the subcommand.
    var isFree: Bool { state == .free }

    /// Whether the command must end, or has ended already.
    var isEnding: Bool {
        switch state {
        case .free, .holding: false
        case .ending, .killing: true
        }
    }

    /// When the guard must call `passed(now:)`; nil if there is nothing to wait for.
    var deadline: Double? {
        switch state {
        case .free: nil
        case .holding(let limit): limit.asked
        case .ending(let killed): killed
        case .killing(let since): since
        }
    }

    /// How long a guard without news may wait, in seconds, before it calls `passed(now:)` again.
    ///
    /// Timers of the system do not count while the machine sleeps. So a guard of a lock looks at the clock often.
    func pause(now: Double) -> Double {
        guard let deadline, deadline < GuardPlan.Limit.none.asked else { return 3600 }
        // Between two attempts to kill everything, the processes need some time to end.
        return min(max(deadline - now, 0.005), 0.25)
    }

    /// Moves the deadline: later after a renewal of the lease, earlier after its loss.
    mutating func prolonged(_ limit: Limit) {
        switch state {
        case .free, .holding: state = .holding(limit)
        case .ending(let killed): state = .ending(killed: min(killed, limit.killed))
        case .killing: break
        }
    }

    /// The command needs no lock any more.
    mutating func freed() {
        if case .holding = state { state = .free }
    }

    /// The subcommand has ended, or has lost the lock.
    ///
    /// Returns nil if the command may go on.
    mutating func released(now: Double) -> Action? {
        guard case .holding(let limit) = state else { return nil }
        state = .ending(killed: min(now + GuardPlan.endTimeout, limit.killed))
        return .ask
    }

    /// Time has passed.
    mutating func passed(now: Double) -> Action? {
        switch state {
        case .holding(let limit) where now >= limit.asked:
            state = .ending(killed: limit.killed)
            return .ask
        case .ending(let killed) where now >= killed:
            // Not `killed`: the machine can have slept since then, and nothing was killed yet.
            state = .killing(since: now)
            return .kill
        case .killing(let since): return now < since + GuardPlan.endTimeout ? .kill : .leave
        case .free, .holding, .ending: return nil
        }
    }
}
