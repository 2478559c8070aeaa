import AviaryRecords
import Configuration

// The table of Documentation/Reference/FAILOVER.md, which `make manual` writes.

extension FailoverRule {
    private typealias Row = (rule: FailoverRule, trigger: String, time: String, effect: String)
    private typealias Times = FailoverTimes

    /// The name of the file in Tests/Server/QuorumTests/Scenarios.
    package var scenario: String { "rule-\(rawValue).txt" }

    /// All rules as Markdown, with the default settings.
    package static var table: String {
        let sections = [
            ("A follower leaves its leader", leaving), ("Followers wait longer", waiting),
            ("A leader steps down, or stays", leading), ("The election", electing),
            ("A server without a leader releases its clients", releasing),
        ]
        return sections.map { title, rows in
            "## \(title)\n\n| rule and scenario | trigger | time | effect |\n|---|---|---|---|\n"
                + rows.map { row in
                    "| `\(row.rule)` | \(row.trigger) | \(row.time) | \(row.effect) |\n"
                }.joined()
        }.joined(separator: "\n")
    }

    private static func text(_ time: Int64) -> String {
        time < 1000
            ? "\(time) ms" : time % 1000 == 0 ? "\(time / 1000) s" : "\(Double(time) / 1000) s"
    }

    /// Returns a time with the default settings, and the setting that it grows with.
    private static func text(_ time: (Times) -> Int64) -> String {
        var settings = QuorumSettings(myID: ServerID(1))
        settings.leaderTimeout = QuorumLimits().leaderTimeout
        let usual = time(Times(settings))
        settings.leaderTimeout *= 2
        if time(Times(settings)) != usual { return text(usual) + "†" }
        settings.tickTime *= 2
        return text(usual) + (time(Times(settings)) == usual ? "" : "‡")
    }

    private static let limit = text { $0.silenceLimit(longestHarmless: 0) }
    private static let syncLimit = text(\.syncLimit)
    private static let slowLink = text { $0.heartbeat * Int64(Times.lateHeartbeatCount) }
    private static let shortHold =
        "\(text(Times.shortHold)), or \(Times.shortHold(session: 100)) % of the session timeout if that is less"

    private static let leaving: [Row] = [
        (
            .closedLink, "The link to the leader closes, for example because its process has ended",
            "at once", "The follower leaves"
        ),
        (
            .silentLeader,
            "The leader's heartbeat, which comes every \(text(\.heartbeat)), is overdue",
            "the silence limit: \(limit)",
            "The follower suspects the leader, and tells the other voters. If those that suspect it are a majority of all voters, they leave"
        ),
        (
            .votersLeft,
            "The leader is overdue or slow here, and the voters that have left it are a majority with this one",
            "\(text(\.silentLink)) of silence",
            "The follower leaves, also if its own silence limit is longer"
        ),
        (
            .wordKept,
            "The follower hears a suspected leader again, but the voters that have left are a majority with this one",
            "within \(text(\.wordKept)) after its suspicion", "The follower leaves too"
        ),
        (
            .laterEpoch,
            "The leader is overdue, and a voter says that it leads a later epoch. An observer asks the voters for that",
            "the silence limit", "The observer or follower leaves"
        ),
        (
            .cutOffFollower, "The leader is silent, and no majority is known to agree",
            "\(Times(QuorumSettings(myID: ServerID(1))).cutOff(limit: 1)) silence limits: \(text { $0.cutOff(limit: $0.silentLink) })",
            "The follower leaves alone, and counts as cut off"
        ),
        (
            .unheardFollower,
            "The leader reports that this link is slow, and that nothing has arrived on it for \(text(\.unheard))",
            text { $0.heartbeat * Int64(Times.lateHeartbeatCount) + $0.unheardReports }
                + " after the fault",
            "The follower leaves"
        ),
        (
            .slowLeader,
            "On two or more links, most answers to heartbeats take \(text { Times.lateHeartbeat(interval: $0.heartbeat) }) longer than their best, and the other links give the leader no majority",
            "\(slowLink), then \(text(Times.probe * Int64(Times.probeCount))) of probes",
            "The followers leave, if a majority reaches each other in \(Times.quickProbe(leaderDelay: 100)) % of the leader's round trip"
        ),
        (
            .learnerTimeout, "The leader is silent, and no other rule applies", syncLimit,
            "The observer or follower leaves"
        ),
    ]

    private static let waiting: [Row] = [
        (
            .lateHeartbeat, "A silence has ended below the silence limit",
            "for at least \(text(Times.silenceMemory))",
            "The silence limit rises to twice that silence, up to \(text { $0.silenceLimit(longestHarmless: $0.harmlessDelayMax) })"
        ),
        (
            .returningLeader,
            "A replaced leader speaks again on its old link for votes, after a silence below \(text(\.pauseMax))",
            "for at least \(text(Times.silenceMemory))",
            "The silence limit rises to twice that silence, up to \(text { $0.silenceLimit(longestHarmless: $0.harmlessPauseMax) })"
        ),
        (
            .manyEphemerals,
            "The tree has many ephemeral znodes, which the leader may have to delete in one step",
            "\(text(Times.slack(ephemerals: 10_000))) for each 10,000, up to \(text(Times.slack(ephemerals: .max)))",
            "A heartbeat is overdue only that much later"
        ),
        (
            .longWork, "The leader announces a restore, or that it saves a change of members",
            "until its end, up to \(syncLimit)", "No heartbeat is overdue"
        ),
    ]

    private static let leading: [Row] = [
        (
            .unansweredLeader,
            "No majority answers the heartbeats, and under 64 KiB of writes wait for their commit",
            text { $0.unanswered(limit: $0.silentLink) } + ", more with a raised silence limit",
            "The leader steps down"
        ),
        (
            .followersLeft, "Followers close their links, and the rest is no majority", "at once",
            "The leader steps down"
        ),
        (
            .stuckFollower, "A follower asks who leads, while its link to the leader is open",
            "\(text(\.silentLink)) of silence on that link", "The leader counts the link as closed"
        ),
        (
            .laggingLearner,
            "A follower or an observer is silent, or a follower does not acknowledge a write because its disk hangs",
            "\(syncLimit), checked every \(text(\.ping))",
            "The leader closes the link. Until then, a follower whose disk hangs serves on"
        ),
        (
            .lostQuorum, "The connected followers are no majority, and no other rule applies",
            "checked every \(text { 2 * $0.ping })", "The leader steps down"
        ),
        (
            .leaderWithoutDisk,
            "The leader's disk is slow or hangs, and its followers alone are a majority",
            "without a limit", "The leader stays, and no client waits"
        ),
        (
            .leaderNeedsDisk,
            "The leader's disk hangs, and its followers alone are no majority. Or a server joins, the members change, or 4 MiB wait for that disk",
            "once it has hung for \(syncLimit)", "The leader steps down"
        ),
        (
            .slowDiskHandOver,
            "`aviary leader move`, while the leader's syncs take \(text(Times.slowSync)) or more",
            "at once",
            "The leader steps down and names its successor, without a write or an election"
        ),
        (
            .handOverTimeout,
            "`aviary leader move` with a healthy disk. Writes wait until the successor has logged the change",
            "up to \(text(Times.handOver))",
            "The successor leads without an election. If it is too late, the leader stays"
        ),
    ]

    private static let electing: [Row] = [
        (
            .missingVote, "A majority agrees on a candidate, and another voter is silent",
            text(Times.finalWait), "The election waits for a better vote, and then ends"
        ),
        (
            .lostLeaderSkipped, "The silent voter is the leader that a majority has left",
            "at once", "The election does not wait for it"
        ),
        (
            .failedLeaderSitsOut,
            "A leader has stepped down without a successor. It counts as cut off",
            "\(text(Times.sitOut(failures: 0))), doubled for each failure up to \(text(Times.sitOut(failures: .max)))",
            "It votes, but is no candidate"
        ),
        (
            .isolatedServerSitsOut,
            "A server was cut off, and hears no majority that looks for a leader",
            "up to \(syncLimit)", "It votes, but is no candidate"
        ),
        (
            .leaderBelieved,
            "A server was cut off, and hears a leader but too few of its followers", "at once",
            "It joins on the leader's word alone"
        ),
        (
            .leaderRedialed,
            "A server hears that the others have a leader, but does not hear that leader",
            text(Times.leaderRedial),
            "It opens a new link, and does not wait until TCP repeats the lost packets"
        ),
        (
            .votersRedialed,
            "A server hears the first voter again, \(text(\.stuckVote)) or more after it was cut off",
            "at once", "It opens new links to all other voters"
        ),
        (
            .voteRepeated, "A server was cut off, and changes its vote",
            text(QuorumSettings(myID: ServerID(1)).resendDelay.lowerBound),
            "It repeats the vote, and so hears the result. Each further pause is twice as long, up to \(text(QuorumSettings(myID: ServerID(1)).resendDelay.upperBound))"
        ),
        (
            .winnerAbandoned,
            "No majority has joined the winner, and voters have gone elsewhere or cannot be reached",
            "\(text { $0.join(isHopeless: true, failures: 0) }) if voters have gone and no majority is left, otherwise \(text { $0.join(isHopeless: false, failures: 0) }). Doubled each time",
            "The winner votes again"
        ),
        (
            .joinAbandoned,
            "A server joins a leader that has gone elsewhere, or that is silent while other voters leave it",
            "\(text { $0.join(isHopeless: true, failures: 0) }) if that leader cannot have a majority, otherwise \(text { $0.join(isHopeless: false, failures: 0) }) more. Doubled each time",
            "The server votes again"
        ),
    ]

    private static let releasing: [Row] = [
        (.unheardServer, "It has left by `unheardFollower`", "at once", "Released"),
        (
            .slowDisk, "Its last two syncs took \(text(Times.syncTooSlowToJoin)) each", "at once",
            "Released"
        ),
        (
            .hungDisk, "It waits for a sync of its disk, and cannot vote until then",
            "once the sync is \(text(Times.hungSync)) old", "Released"
        ),
        (
            .unreachableLeader,
            "It hears that the others have a leader, but does not hear that leader",
            text(\.unreachableLeader) + " after it has first heard that", "Released"
        ),
        (
            .slowCatchUp, "It hears the leader of the others, but has not caught up with it",
            shortHold + ", after it has first heard of that leader", "Released"
        ),
        (
            .noMajority, "Dials to so many voters have failed that the rest is no majority",
            shortHold + ", after the end of its role", "Released"
        ),
        (
            .holdTimeout, "No other rule applies, for example because it hears no server",
            "\(text(\.longHold)) after the end of its role, or \(Times.longHold(session: 100)) % of the session timeout after its last contact with leader or followers if that is sooner",
            "Released"
        ),
    ]
}
