import AviaryRecords

/// What a server knows about its own disk, process and links; times are monotonic milliseconds.
struct Health {
    var disk = SyncTimes()
    /// The links to other voters.
    var links: [ServerID: LinkDelay] = [:]
    /// The times when this process did not run.
    private(set) var pauses = Incidents()
    /// The times when this server heard nothing from its leader, or from its followers.
    private(set) var outages = Incidents()
    /// The last single fault, which may be over.
    private(set) var incident: (text: String, time: Int64)?
    /// Whether the leader has found that the links of this server are slow.
    var hasSlowLinks = false
    /// Whether the others have another tree or another history.
    ///
    /// This server then neither leads nor serves.
    var hasWrongTree = false
    /// The last leader whose epoch was older than this server's history.
    var olderLeader: ServerID?

    /// What such a leader means, if it stays.
    static let secondHistoryText =
        "the other servers have begun a second history, and this server may have the only copy of "
        + "the first. Do not delete its files: see \"Two histories\" in Guides/EMERGENCY.md"

    /// Records a fault, unless a pause of the process has just caused it.
    mutating func note(_ text: String, now: Int64) {
        if let last = pauses.last, now - last < FailoverTimes.stallAftermath { return }
        incident = (text, now)
    }

    mutating func paused(for time: Int64, now: Int64) {
        note("its process stalled for \(time) ms", now: now)
        pauses.add(now: now)
    }

    mutating func synced(now: Int64) {
        if disk.hangs(now: now), let since = disk.openSince {
            note("its disk needed \(now - since) ms for a sync", now: now)
        }
        disk.synced(now: now)
    }

    mutating func lostContact(for time: Int64, now: Int64) {
        note("it had no contact with the leader or the majority for at least \(time) ms", now: now)
        outages.add(now: now)
    }

    /// Forgets the verdicts of the last leader; the usual round trips stay.
    mutating func roleEnded() {
        hasSlowLinks = false
        links = links.mapValues { LinkDelay(usual: $0.usual) }
    }
}

/// How long the log takes to become durable.
struct SyncTimes {
    /// The beginning of the sync under way; nil if the whole log is durable.
    private(set) var openSince: Int64?
    private var last: Int64 = 0
    private var lastEnd: Int64 = 0
    /// The shorter one of the last two syncs.
    ///
    /// One long sync may have been a pause of the process.
    private var steady: Int64 = 0

    mutating func update(isDurable: Bool, now: Int64) {
        openSince = isDurable ? nil : openSince ?? now
    }

    mutating func synced(now: Int64) {
        guard let since = openSince.take() else { return }
        (steady, last, lastEnd) = (min(last, now - since), now - since, now)
    }

    /// Returns the time of the recent syncs; 0 if there was none in the last minute.
    func usual(now: Int64) -> Int64 { now - lastEnd < FailoverTimes.faultMemory ? steady : 0 }

    func hangs(now: Int64) -> Bool { now - (openSince ?? now) >= FailoverTimes.hungSync }

    func isSlow(now: Int64) -> Bool {
        usual(now: now) >= FailoverTimes.slowSync || hangs(now: now)
            || openSince != nil && last >= FailoverTimes.hungSync
    }
}

/// Events of which one is chance, and two in a short time are a fault.
struct Incidents {
    private(set) var last: Int64?
    private var isRepeated = false

    mutating func add(now: Int64) {
        isRepeated = last.map { now - $0 < FailoverTimes.incidentGap } ?? false
        last = now
    }

    func areFrequent(now: Int64) -> Bool {
        isRepeated && now - (last ?? now) < FailoverTimes.incidentGap
    }
}

extension QuorumPeer {
    /// Returns a sentence for each fault that this server has found in itself.
    package func symptoms(now: Int64) -> [String] {
        let health = context.health
        let all: [(Bool, String)] = [
            (
                health.disk.isSlow(now: now),
                health.disk.hangs(now: now)
                    ? "its disk has not finished a sync for over a second"
                    : "its disk needs over 100 ms for a sync"
            ),
            (
                health.pauses.areFrequent(now: now),
                "its process stalls again and again for half a second or more"
            ),
            (
                health.hasSlowLinks,
                "heartbeats are late: its network is slow or loses packets, or it lacks processor time"
            ),
            (
                health.outages.areFrequent(now: now),
                "it loses contact with other servers again and again"
            ),
        ]
        return all.filter(\.0).map(\.1)
    }

    /// Returns the last fault of this server, if it was within a minute.
    package func incident(now: Int64) -> String? {
        guard let (text, time) = context.health.incident, now - time < FailoverTimes.faultMemory
        else { return nil }
        return "\(text), \((now - time) / 1000) s ago"
    }

    /// Whether this server is in an election, or waits for a connection to or from its leader.
    package var waitsForOthers: Bool {
        !context.health.hasWrongTree && activity != .flushing
            && (learner?.phase ?? .dialing) == .dialing
    }

    /// Returns why this server serves no clients.
    package func obstacle(now: Int64) -> String {
        if context.health.hasWrongTree {
            return "its data differs from that of the others, so it cannot lead, and waits for a "
                + "leader's copy. Start the other servers. If they are lost, use 'aviary recover'"
        }
        if activity == .flushing { return "it waits for its disk to finish a sync" }
        if leader != nil { return "it was elected, and waits for a majority at its quorum port" }
        if let older = context.health.olderLeader,
            older == learner?.leader ?? election.leaderOfOthers(context)
        {
            return "its data is of a later epoch than that of the leader, server \(older): "
                + Health.secondHistoryText
        }
        guard let learner else {
            if let leader = election.leaderOfOthers(context) {
                return "the others follow server \(leader), and it cannot reach that server"
            }
            let heard = election.lookers.union(election.settled.keys).sorted()
            let names = heard.map(\.description).joined(separator: ", ")
            return "it looks for a leader, and has heard from "
                + (heard.isEmpty ? "no other voter" : "these voters: \(names)")
        }
        if learner.phase == .dialing {
            return "it cannot connect to the quorum port of server \(learner.master)"
        }
        return "it copies data from server \(learner.master)"
            + (now - learner.lastHeard < FailoverTimes.stuckCopy
                ? "" : ", but nothing arrives. Check the link and its MTU")
    }
}
