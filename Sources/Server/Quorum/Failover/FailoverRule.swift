/// A rule that decides when a leader is replaced, or when a server releases its clients.
///
/// Each rule has a row in FailoverRule+Table.swift, and a scenario with its name. Its mutant is the
/// server without it.
package enum FailoverRule: String, CaseIterable, Sendable {
    case closedLink, silentLeader, votersLeft, wordKept, laterEpoch, cutOffFollower
    case unheardFollower, slowLeader, learnerTimeout

    case lateHeartbeat, returningLeader, manyEphemerals, longWork

    case unansweredLeader, followersLeft, stuckFollower, laggingLearner, lostQuorum
    case leaderWithoutDisk, leaderNeedsDisk, slowDiskHandOver, handOverTimeout

    case missingVote, lostLeaderSkipped, failedLeaderSitsOut, isolatedServerSitsOut
    case leaderBelieved, leaderRedialed, votersRedialed, voteRepeated
    case winnerAbandoned, joinAbandoned

    case unheardServer, slowDisk, hungDisk, unreachableLeader, slowCatchUp, noMajority, holdTimeout
}

/// Counts how often each rule fires in a scenario or a simulation, and can switch rules off.
package final class RuleTrial {
    private let absent: Set<FailoverRule>
    package private(set) var counts: [FailoverRule: Int] = [:]

    package init(without absent: Set<FailoverRule> = []) { self.absent = absent }

    func has(_ rule: FailoverRule) -> Bool { !absent.contains(rule) }

    func fires(_ rule: FailoverRule) -> Bool {
        if has(rule) { counts[rule, default: 0] += 1 }
        return has(rule)
    }
}

extension PeerContext {
    /// Returns true, unless a trial has switched the rule off.
    func has(_ rule: FailoverRule) -> Bool { trial?.has(rule) ?? true }

    /// The same, for a rule that takes effect now; make it the last condition.
    func fires(_ rule: FailoverRule) -> Bool { trial?.fires(rule) ?? true }
}

extension QuorumPeer {
    package mutating func takePart(in trial: RuleTrial) { context.trial = trial }
}
