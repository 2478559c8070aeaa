package import AviaryRecords

/// The one rule for whether a server is up to date with its leader.
///
/// `status`, `apply`, the doctor and the console ask the servers at different moments, so all of
/// them allow the same small lag.
package enum UpToDate {
    /// The most transactions that a healthy server lacks.
    private static let lagMax = 1000
    /// The seconds after which a healthy server has what the leader had.
    package static let catchUpSeconds = 1.0

    /// Whether a server that serves clients and lacks this many transactions is up to date.
    package static func allows(lag: Int) -> Bool { lag <= lagMax }

    /// Whether the leader itself counts all servers that say they follow it.
    ///
    /// Observers can follow a follower, so they are left out. Without the word `mntr`, the leader
    /// tells no count, and the followers are believed.
    package static func leaderCounts(_ synced: Int?, followers: Int) -> Bool {
        synced.map { $0 >= followers } ?? true
    }
}

extension Zxid {
    /// Returns how many transactions of the leader's epoch are missing.
    ///
    /// The server may have been asked later than the leader, and may have applied more; then the
    /// result is 0.
    package func lag(behind leader: Zxid) -> Int {
        guard epoch == leader.epoch else { return self > leader ? 0 : Int(leader.counter) }
        return max(0, Int(leader.counter) - Int(counter))
    }
}
