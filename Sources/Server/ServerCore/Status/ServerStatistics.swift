import AviaryJute
import Quorum

/// The figures of a server for `srvr`, `stat` and `mntr`.
struct ServerStatistics {
    var packetsReceived: Int64 = 0
    var packetsSent: Int64 = 0
    var latency = LatencyStatistics()
    var authenticationFailures: Int64 = 0
    /// Syncs of the log that took longer than `fsync.warningthresholdms`.
    var slowSyncs: Int64 = 0
    /// The duration of a sync of the log, in milliseconds.
    var syncTime = RecentMean()
    /// Connections that showed no certificate, from other machines and from this one.
    var nonMutualRemote: Int64 = 0
    var nonMutualLocal: Int64 = 0
    /// Writes that hard quota limits refused, by the first name in their path.
    var quotaRefusals: [ByteString: Int64] = [:]
    /// The time of the last log line about an exceeded quota, in monotonic milliseconds.
    var quotaNotedAt: Int64?
    /// The trace mask.
    ///
    /// It is stored for tools that set it and read it back, but has no effect.
    var traceMask: Int64 = 306
    /// The addresses of the learners, by their links.
    var learnerAddresses: [LinkID: String] = [:]
    /// The bytes of this leader's proposals; -1 before the first.
    var proposalSize = SizeStatistics()
    /// The bytes of the replies, without their length prefix.
    var replySize = SizeStatistics()

    @inline(__always)
    mutating func proposed(_ size: Int) { proposalSize.record(size) }

    @inline(__always)
    mutating func answered(_ size: Int) {
        packetsSent += 1
        replySize.record(size)
    }

    /// Resets the request figures, for `srst`.
    ///
    /// Figures about problems stay, as in Apache ZooKeeper.
    mutating func reset() {
        var fresh = ServerStatistics()
        fresh.authenticationFailures = authenticationFailures
        fresh.slowSyncs = slowSyncs
        fresh.nonMutualRemote = nonMutualRemote
        fresh.nonMutualLocal = nonMutualLocal
        fresh.quotaNotedAt = quotaNotedAt
        fresh.traceMask = traceMask
        fresh.learnerAddresses = learnerAddresses
        fresh.proposalSize = proposalSize
        self = fresh
    }
}

/// The last, minimum and maximum size; -1 before the first.
struct SizeStatistics {
    private(set) var last: Int64 = -1
    private(set) var min: Int64 = -1
    private(set) var max: Int64 = -1

    @inline(__always)
    mutating func record(_ size: Int) {
        last = Int64(size)
        if last < min || min < 0 { min = last }
        if last > max { max = last }
    }
}
