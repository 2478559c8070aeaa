import AviaryRecords

/// When a server without a leader releases its clients; times are monotonic milliseconds.
package struct HoldLimits {
    /// The end of a hold.
    package struct Release {
        package let time: Int64
        package let reason: EndReason
        fileprivate let rule: FailoverRule
    }

    package let prospect: Prospect
    fileprivate let times: FailoverTimes
    fileprivate let trial: RuleTrial?

    /// Returns the release of all connections, which the server holds since `start`.
    package func releaseOfAll(start: Int64) -> Release {
        let latest = holdTimeout(at: start + times.longHold, .noLeaderYet)
        let early: Release =
            switch prospect {
            case .open: latest
            case .poor(let since, let rule):
                Release(time: since + FailoverTimes.shortHold, reason: .noLeaderYet, rule: rule)
            case .hopeless(let time, let rule, let reason):
                Release(time: time, reason: reason, rule: rule)
            }
        return early.time <= latest.time ? early : latest
    }

    /// Returns the release of a connection with this session timeout.
    ///
    /// `heardAt`: the last contact with the leader or the followers.
    package func release(session: Int64, heardAt: Int64) -> Release {
        let latest = holdTimeout(
            at: heardAt + FailoverTimes.longHold(session: session), .shortSession)
        guard case .poor(let since, let rule) = prospect else { return latest }
        let time = since + FailoverTimes.shortHold(session: session)
        return time < latest.time ? Release(time: time, reason: .shortSession, rule: rule) : latest
    }

    /// Returns whether the caller must release now.
    package func fires(_ release: Release, now: Int64) -> Bool {
        now >= release.time && trial?.fires(release.rule) ?? true
    }

    private func holdTimeout(at time: Int64, _ reason: EndReason) -> Release {
        Release(
            time: trial?.has(.holdTimeout) ?? true ? time : .max, reason: reason, rule: .holdTimeout
        )
    }
}

/// Whether the clients of a server without a leader should wait there.
package enum Prospect: Equatable, Sendable {
    /// No other server is known to do better.
    case open
    /// Since this time, other servers serve, or too few of them run.
    case poor(since: Int64, FailoverRule)
    /// From this time on, the clients should go elsewhere.
    case hopeless(from: Int64, FailoverRule, EndReason)
}

extension QuorumPeer {
    /// The getter is `mutating` for the same reason as `nextDeadline`.
    package var holdLimits: HoldLimits {
        mutating get { HoldLimits(prospect: prospect, times: context.times, trial: context.trial) }
    }
}
