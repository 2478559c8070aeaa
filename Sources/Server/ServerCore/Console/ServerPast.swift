// The last hour of a server, for the graphs of the console.
//
// Answers tell ages and no times, so the clocks of the servers need not agree.

import AviaryRecords
import DequeModule
package import Formats
import Quorum

/// The main metrics of one server at regular times.
package struct ServerPast: Sendable {
    /// The milliseconds between two samples.
    package static let interval: Int64 = 5000
    /// The milliseconds for which a sample is kept.
    package static let span: Int64 = 3_600_000

    private struct Sample {
        let time: Int64
        let load: Double?
        let latency: Double?
        let clients: Int64?
        let sync: Double?
        let memory: Int64?
        let absent: [Int]
    }

    private var samples = Deque<Sample>()
    private var before: ServerGlance?

    /// Begins without any sample.
    package init() {}

    /// Adds a sample at a monotonic time; `absent` are the members that this leader misses.
    package mutating func add(_ glance: ServerGlance, memory: Int64?, absent: [Int], at time: Int64)
    {
        // `srst` sets the counters back.
        func growth(_ counter: KeyPath<ServerGlance, Int64?>) -> Double? {
            guard let old = before?[keyPath: counter], let new = glance[keyPath: counter],
                new >= old
            else { return nil }
            return Double(new - old)
        }
        let seconds = Double(max(1, time - (samples.last?.time ?? time))) / 1000
        let latency = growth(\.latencyCount).flatMap { count in
            growth(\.latencySum).map { $0 / max(1, count) }
        }
        let sample = Sample(
            time: time, load: growth(\.received).map { $0 / seconds }, latency: latency,
            clients: glance.connections, sync: glance.syncAverage, memory: memory, absent: absent)
        if samples.count >= ServerPast.span / ServerPast.interval { samples.removeFirst() }
        samples.append(sample)
        before = glance
    }

    /// Returns the samples up to an age in milliseconds, the oldest first.
    package func json(within age: Int64, at now: Int64) -> JSONValue {
        func short(_ value: Double?) -> JSONValue {
            JSONValue(value.map { ($0 * 100).rounded() / 100 })
        }
        func whole(_ value: Int64?) -> JSONValue { JSONValue(value.map { Int($0) }) }
        return .list(
            samples.filter { now - $0.time <= age }.map { sample in
                .fields([
                    "age": whole(now - sample.time), "load": short(sample.load),
                    "latency": short(sample.latency), "clients": whole(sample.clients),
                    "sync": short(sample.sync), "memory": whole(sample.memory),
                    "absent": .list(sample.absent.map(JSONValue.integer)),
                ])
            })
    }
}

extension Replica {
    /// The ids of the members that do not follow this server, if it leads.
    package var absentMembers: [Int] {
        guard case .leading = role, let present = peer?.learnersInStep else { return [] }
        // An observer can follow another server than the leader.
        return membership.voters.filter { $0 != settings.server && !present.contains($0) }
            .map { Int($0.rawValue) }
    }

    /// Returns when this server has found and lost its leaders, the oldest first.
    package func leaderChanges(_ now: Moment) -> JSONValue {
        .list(
            events.roles.map { time, role in
                let leader: ServerID? =
                    switch role {
                    case .leading, .standalone: settings.server
                    case .following(let leader), .observing(let leader): leader
                    case .looking, .failed: nil
                    }
                return .fields([
                    "age": .integer(Int(now.monotonicMilliseconds - time)),
                    "leader": JSONValue(leader.map { Int($0.rawValue) }),
                ])
            })
    }
}
