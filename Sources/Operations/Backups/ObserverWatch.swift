package import ServerDriver

/// Decides what a backup does about its observer: what the user is told, when the members are read
/// again, and when a part of the history ends.
package struct ObserverWatch: Sendable {
    /// What the backup has to do.
    package enum Action: Equatable, Sendable {
        case say(String)
        /// Read the members again, and restart the observer if they have changed.
        case findMembers
        /// End the observer, and begin a part without history.
        case beginPart
    }

    /// What the observer says of a leader with an earlier epoch than it has promised.
    ///
    /// Such a leader has an older history than the backup, and the observer never follows it.
    private static let olderEpoch = "is older than the one promised"
    /// How often it says so before the backup believes it.
    ///
    /// A former leader can appear for a moment.
    private static let refusalsMax = 3
    /// The first and the longest pause before the members are read again, in milliseconds.
    private static let pauses: ClosedRange<Int64> = 1000...30_000
    /// How long the observer may be without a leader before the user hears of it, in milliseconds.
    private static let timeout: Int64 = 3000

    /// What else the user can do without a connection.
    package var advice = ""
    /// Whether the observer has everything.
    package private(set) var isInStep = false
    /// Up to when the backup has everything, in milliseconds since 1970; nil before the first time.
    package private(set) var complete: Int64?
    /// The last warning of the observer since it was in step.
    package private(set) var reason: String?

    /// When the present copy began, and when the user hears of it next.
    private var copy: (begunAt: Int64, nextWord: Int64)?
    private var lostAt: Int64?
    private var nextSearch: Int64 = 0
    private var pause = ObserverWatch.pauses.lowerBound
    private var isTold = false
    private var refusalCount = 0
    /// The difference of the two clocks, which a sleep of the machine changes.
    private var clockOffset: Int64?
    /// When the leader was last heard in step, by the monotonic clock.
    private var completeAt: Int64?
    /// The observer's view from before this time is out of date.
    private var wokenAt = Int64.min

    /// Whether the observer gets the data of the ensemble now.
    var isCopying: Bool { copy != nil }

    /// Creates the watch of an observer that starts now.
    package init() {}

    /// Remembers a warning of the observer.
    package mutating func warned(_ text: String) {
        reason = text
        if text.contains(ObserverWatch.olderEpoch) { refusalCount += 1 }
    }

    /// Forgets what is known, because the history has been replaced at `now`.
    package mutating func replaced(at now: Int64) { wokenAt = now }

    /// Looks at the observer.
    ///
    /// `now` are milliseconds of the monotonic clock, and `wall` those since 1970.
    package mutating func looked(
        _ condition: GuestServer.Condition, now: Int64, wall: Int64
    ) -> [Action] {
        if let clockOffset, wall - now > clockOffset + 1000 { wokenAt = now }
        if let clockOffset, wall - now < clockOffset - 1000, let complete, let completeAt {
            // The clock was ahead, perhaps for a moment only.
            self.complete = min(complete, wall - (now - completeAt))
        }
        clockOffset = wall - now
        let heard = condition.leaderHeard ?? .min
        if condition.isCopying, !condition.isInStep { return copying(now, heard: heard) }
        copy = nil
        guard condition.isInStep, heard > wokenAt else { return lost(now) }
        complete = max(complete ?? .min, wall - max(0, now - heard))
        completeAt = min(now, heard)
        defer {
            (isInStep, lostAt, reason) = (true, nil, nil)
            (pause, refusalCount, isTold) = (ObserverWatch.pauses.lowerBound, 0, false)
        }
        guard !isInStep else { return [] }
        let away = lostAt.map { now - $0 } ?? 0
        let delay = away < 1000 ? "" : " again, after \(away / 1000) s"
        return [.say("in step\(delay), at \(condition.last)")]
    }

    /// Tells the user of a long copy, after `timeout` and then every ten seconds.
    private mutating func copying(_ now: Int64, heard: Int64) -> [Action] {
        (isInStep, lostAt) = (false, lostAt ?? now)
        let (begunAt, nextWord) = copy ?? (now, now + ObserverWatch.timeout)
        copy = (begunAt, now < nextWord ? nextWord : now + 10_000)
        // A copy that lasts shows a connection. One that fails at once, again and again, does not.
        if now - begunAt >= ObserverWatch.timeout { (lostAt, nextSearch) = (now, now + pause) }
        guard now >= nextWord else { return [] }
        let silence = now - max(heard, begunAt)
        let doubt = silence < 5000 ? "" : "; nothing has arrived for \(silence / 1000) s"
        return [
            .say("copying the data of the ensemble, \((now - begunAt) / 1000) s so far\(doubt)")
        ]
    }

    private mutating func lost(_ now: Int64) -> [Action] {
        if refusalCount >= ObserverWatch.refusalsMax {
            refusalCount = 0
            return [.beginPart]
        }
        guard let lostAt else {
            lostAt = now
            isInStep = false
            nextSearch = now + pause
            return []
        }
        guard now >= nextSearch else { return [] }
        pause = min(pause * 2, ObserverWatch.pauses.upperBound)
        nextSearch = now + pause
        guard !isTold, now - lostAt >= ObserverWatch.timeout else { return [.findMembers] }
        isTold = true
        let words =
            reason.map { ": \($0)" }
            ?? ". Do its servers run, and can this machine reach their ports for each other?"
        let more = advice.isEmpty ? "" : (reason == nil ? " " : ". ") + advice
        return [
            .say("no connection to the ensemble for \((now - lostAt) / 1000) s\(words)\(more)"),
            .findMembers,
        ]
    }
}
