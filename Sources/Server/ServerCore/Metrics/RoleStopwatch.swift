// Measures how long elections, synchronization and the time without a leader take. It runs after
// every event while the server is looking, and never while it serves.

import Quorum

/// Measures the time of each role and between two roles, in monotonic milliseconds.
struct RoleStopwatch {
    /// When the server was created.
    let startedAt: Int64
    /// When the current role began.
    private(set) var roleSince: Int64
    private var phase: QuorumStatus.Phase?
    private var phaseSince: Int64 = 0
    private var lookingSince: Int64?

    init(now: Int64) {
        self.startedAt = now
        self.roleSince = now
    }

    mutating func roleChanged(now: Int64) { roleSince = now }

    /// Records the phase after an event, while the server is looking.
    mutating func looked(_ new: QuorumStatus.Phase, now: Int64, _ metrics: Metrics) {
        if lookingSince == nil { lookingSince = now }
        guard new != phase else { return }
        switch new {
        case .election: metrics.add(.lookingCount)
        case .discovery where phase == .election:
            metrics.record(.electionTime, now - phaseSince)
        default: break
        }
        phase = new
        phaseSince = now
    }

    /// Records that the server has a new role and serves.
    mutating func took(_ role: ReplicaRole, now: Int64, _ metrics: Metrics) {
        if let lookingSince {
            metrics.record(.unavailableTime, now - lookingSince)
            if case .leading = role { metrics.record(.leaderUnavailableTime, now - lookingSince) }
        }
        if phase == .synchronization {
            switch role {
            case .following: metrics.record(.followerSyncTime, now - phaseSince)
            case .observing: metrics.record(.observerSyncTime, now - phaseSince)
            default: break
            }
        }
        lookingSince = nil
        phase = nil
    }
}
