/// Every time of failover, in milliseconds, with its reason.
///
/// `FailoverRule` says what happens at these times. A tidy test keeps such numbers out of other files.
package struct FailoverTimes {
    private let timeout: Int64
    private let tick: Int64
    /// `syncLimit` ticks: the only limit for silence that Apache ZooKeeper has.
    let syncLimit: Int64
    /// `initLimit` ticks: a learner may have to copy a large tree.
    let initLimit: Int64

    package init(_ settings: QuorumSettings) {
        (timeout, tick) = (settings.leaderTimeout, settings.tickTime)
        (syncLimit, initLimit) = (tick * settings.syncLimit, tick * settings.initLimit)
    }

    // MARK: Heartbeats and silence

    /// A leader timeout as long as `syncLimit` needs no heartbeats.
    var hasHeartbeats: Bool { timeout > 0 && timeout < syncLimit }
    /// Several heartbeats in a row must be missing before a leader is suspected.
    var heartbeat: Int64 { max(5, timeout / 8) }
    /// The interval of Apache ZooKeeper's pings, whose answers renew the sessions.
    var ping: Int64 { max(1, tick / 2) }
    /// A timer that is later than this shows a pause of this process, and no silence of others.
    var ownPause: Int64 { tick / 2 }
    /// Silence counts in such steps, so that a pause of this process counts as only one.
    var silenceStep: Int64 { max(10, timeout / 4) }
    /// A link that has been silent for the leader timeout may be stuck.
    var silentLink: Int64 { timeout }

    /// Returns the silence after which a server is suspected.
    ///
    /// What has caused one harmless silence will cause more, and some of them will be longer.
    func silenceLimit(longestHarmless: Int64) -> Int64 {
        min(syncLimit, max(timeout, 2 * longestHarmless))
    }

    /// The most that a late heartbeat counts as harmless; otherwise the limit could double without end.
    var harmlessDelayMax: Int64 { timeout }
    /// The same for a pause that has cost an election.
    var harmlessPauseMax: Int64 { 2 * timeout }
    /// After a longer pause the election was right, so the limit stays.
    var pauseMax: Int64 { 5 * timeout }
    /// A harmless silence counts for one to two such periods, which covers jobs that run every few minutes.
    static let silenceMemory: Int64 = 300_000

    /// A suspicion is repeated at each step, so it outlasts one late repetition.
    static func suspicion(step: Int64) -> Int64 { 2 * step }
    /// The time in which the vote of a server arrives that has left on this server's suspicion.
    var wordKept: Int64 { timeout }
    /// A follower that leaves alone gives the others time to agree with it first.
    func cutOff(limit: Int64) -> Int64 { 3 * limit }
    /// A leader does not know whether it has a successor, so it waits longer than any follower.
    func unanswered(limit: Int64) -> Int64 { cutOff(limit: limit) + 2 * timeout }

    /// Returns the time for the end of sessions, whose ephemerals a leader deletes in one step.
    static func slack(ephemerals: Int) -> Int64 { min(2000, Int64(ephemerals / 10_000 * 100)) }

    // MARK: Slow links

    /// Returns the extra delay of a late heartbeat, which is measured in whole intervals.
    static func lateHeartbeat(interval: Int64) -> Int64 { max(75, interval * 3 / 2) }
    /// So many more late heartbeats than punctual ones are no burst of load, but a slow link.
    static let lateHeartbeatCount = 40
    /// After this time a delay is the usual one, such as that of a new route.
    static let delayMemory: Int64 = 3_600_000
    /// Followers time each other at this interval, which is longer than a round trip in one region.
    static let probe: Int64 = 100
    /// One quick probe can be luck.
    static let probeCount = 5
    /// Returns the round trip below which another leader is worth an election.
    static func quickProbe(leaderDelay: Int64) -> Int64 { leaderDelay / 4 }
    /// The silence that tells a link that is cut in one direction from a slow one.
    var unheard: Int64 { 3 * timeout }
    /// The leader must report that for this long: after a pause, old reports arrive all at once.
    var unheardReports: Int64 { 2 * timeout }

    // MARK: Disks and processes

    /// No healthy disk needs this long for two syncs in a row.
    static let slowSync: Int64 = 100
    /// A new epoch takes several syncs, so with such a disk a client is faster at another server.
    static let syncTooSlowToJoin: Int64 = 500
    /// One sync of this length is a fault.
    static let hungSync: Int64 = 1000
    /// After a pause of the process, the end of a sync needs a moment to be reported.
    static let syncReport: Int64 = 50
    /// A process that stalls for this long would lose its leadership with the default timeout.
    package static let stall: Int64 = 500
    /// A fault this soon after a stall is only its result.
    static let stallAftermath: Int64 = 1000
    /// Two faults within this time belong together.
    static let incidentGap: Int64 = 10_000
    /// A fault is reported for long enough that an operator or a scrape sees it.
    static let faultMemory: Int64 = 60_000
    /// A leader that sends data is never silent for this long.
    static let stuckCopy: Int64 = 1000

    // MARK: Elections

    /// A majority waits this long for a better vote, as in Apache ZooKeeper.
    static let finalWait: Int64 = 200
    /// A winner that gives up sooner has only lost a race between votes.
    static let lostRace: Int64 = 500
    /// Returns how long a failed leader is no candidate: time for one election, and then for slower ones.
    static func sitOut(failures: Int) -> Int64 { 500 << min(failures, 3) }
    /// A leader's answer comes this soon after those of its followers, unless TCP waits to repeat it.
    static let leaderRedial: Int64 = 150
    /// An earlier answer shows only a slow link, and a new link would lose the votes on their way.
    var stuckVote: Int64 { max(400, timeout) }
    /// The pause between dials to an election port doubles: a restart is quick, but a dead host stays dead.
    static let electionRedial: ClosedRange<Int64> = 20...1000

    // MARK: Joining a leader

    /// The winner of an election opens its quorum port only a moment later.
    static let quorumRedial: Int64 = 8
    /// A server that had no room for an observer has none a moment later either.
    static let observerRest: Int64 = 200
    /// Without a rest, a learner would fail at the same leader without end.
    var learnerRest: Int64 { tick }
    /// An election that takes this long while member lists differ waits for a server.
    var listWait: Int64 { 2 * tick }

    /// Returns how long a server waits for a leader or a majority that seems to be elsewhere.
    ///
    /// Newer votes may be on their way, and a follower can end an election `finalWait` after its
    /// leader. A wrong judgement costs an election, so each one doubles the time.
    func join(isHopeless: Bool, failures: Int) -> Int64 {
        let doublings = min(failures, 16)
        return isHopeless ? min(tick, 100 << doublings) : max(tick, 3 * Self.finalWait) << doublings
    }

    /// All writes wait while a successor catches up, so this must cost no more than a failover.
    static let handOver: Int64 = 500

    // MARK: Clients without a leader

    /// The new link to the leader of the others gets the time for a vote.
    var unreachableLeader: Int64 { Self.leaderRedial + stuckVote }
    /// While other servers may serve, a client loses more by waiting longer than by reconnecting.
    package static let shortHold: Int64 = 3000
    /// Another leader counts the session's timeout already, and the client needs time to find it.
    static func shortHold(session: Int64) -> Int64 { session / 4 }
    /// Apache ZooKeeper keeps its clients through an outage of `syncLimit` ticks.
    var longHold: Int64 { max(Self.shortHold, syncLimit) }
    /// A client leaves a silent server by itself after two thirds, with little time for the next one.
    static func longHold(session: Int64) -> Int64 { session / 2 }
}

extension PeerContext {
    var times: FailoverTimes { FailoverTimes(settings) }
}
