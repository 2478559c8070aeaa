import AviaryJute
import AviaryRecords

/// Counts what changes of leader have done to the connections of applications.
struct OutlivedLeaders {
    private(set) var kept: Int64 = 0
    private(set) var dropped: Int64 = 0
    /// The connections when the last leader was lost.
    var before = 0

    /// Counts a new leader, with the connections that are left.
    mutating func count(_ left: Int) {
        kept += Int64(left)
        dropped += Int64(max(0, exchange(&before, with: 0) - left))
    }
}

extension Replica {
    /// The connections with a session, without those of the launcher: it logs in by `superDigest`.
    var applicationCount: Int {
        let own = Identity(scheme: "digest", id: ByteString(settings.access.superDigest ?? ""))
        return clients.unordered.count { $0.state == .established && !$0.credentials.contains(own) }
    }

    var applicationSamples: [MetricSample] {
        guard settings.quorum != nil else { return [] }
        return [
            MetricSample("application_connections", .gauge(Int64(applicationCount))),
            MetricSample("roll_steers_clients", .gauge(settings.keepsConnections ? 1 : 0)),
            MetricSample("leader_change_connections_kept", .counter(outlived.kept)),
            MetricSample("leader_change_connections_dropped", .counter(outlived.dropped)),
        ]
    }
}
