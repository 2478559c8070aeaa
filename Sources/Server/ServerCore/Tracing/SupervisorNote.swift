/// The heartbeat of the supervisor, in a file of the data directory; the server makes metrics of it.
package struct SupervisorNote: Equatable, Sendable {
    package static let fileName = "aviary-supervisor"

    /// Milliseconds since 1970.
    private let time: Int64
    private let areRepairsStopped: Bool

    package init(time: Int64, areRepairsStopped: Bool) {
        (self.time, self.areRepairsStopped) = (time, areRepairsStopped)
    }

    /// Reads the file; later releases may add words.
    package init?(_ text: String) {
        let numbers = text.split(whereSeparator: \.isWhitespace).prefix(2).compactMap { Int64($0) }
        guard numbers.count == 2, numbers[0] >= 0 else { return nil }
        self.init(time: numbers[0], areRepairsStopped: numbers[1] == 1)
    }

    package var text: String { "\(time) \(areRepairsStopped ? 1 : 0)\n" }

    func samples(at now: Int64) -> [MetricSample] {
        [
            MetricSample(
                "supervisor_heartbeat_age_seconds", .gauge((max(now, time) - time) / 1000)),
            MetricSample("supervisor_repairs_stopped", .gauge(areRepairsStopped ? 1 : 0)),
        ]
    }
}

extension Replica {
    package func examined(supervisor: SupervisorNote?) { warnings.supervisor = supervisor }
}
