// The counters and measurements of a server, for `mntr`, the AdminServer and Prometheus.

import AviaryJute
import AviaryRecords

/// All counters and summaries of one server.
///
/// An instance is confined to the event loop, like the replica that owns it. The cells are plain
/// memory: with an array in a class, every count would pay for an exclusivity check, and every
/// request changes several counts.
@safe
package final class Metrics {
    private let counters: UnsafeMutablePointer<Int64>
    private let summaries: UnsafeMutablePointer<Summary>
    /// The operations of clients.
    let operations = OperationCounts()
    private var reads = NamespaceSummaries()
    private var writes = NamespaceSummaries()
    /// The TLS handshakes in progress.
    ///
    /// The driver updates this number.
    package var outstandingHandshakes: Int64 = 0

    /// Creates the metrics, all with the value 0.
    package init() {
        let counterCount = CounterMetric.allCases.count
        unsafe counters = .allocate(capacity: counterCount)
        unsafe counters.initialize(repeating: 0, count: counterCount)
        unsafe summaries = .allocate(capacity: SummaryMetric.allCases.count)
        for metric in SummaryMetric.allCases {
            unsafe (summaries + metric.rawValue).initialize(
                to: Summary(hasPercentiles: metric.hasPercentiles))
        }
    }

    deinit {
        unsafe summaries.deinitialize(count: SummaryMetric.allCases.count)
        unsafe summaries.deallocate()
        unsafe counters.deallocate()
        operations.deallocate()
    }

    /// Increases a counter.
    @inline(__always)
    package func add(_ metric: CounterMetric, _ amount: Int = 1) {
        unsafe counters[metric.rawValue] &+= Int64(amount)
    }

    /// Records a measurement.
    @inline(__always)
    package func record(_ metric: SummaryMetric, _ value: Int64) {
        unsafe summaries[metric.rawValue].record(value)
    }

    /// Records the size of a read of `path`.
    func recordRead(_ path: RawSpan, _ size: Int) { reads.record(path, size) }

    /// Records the size of a write to `path`.
    func recordWrite(_ path: RawSpan, _ size: Int) { writes.record(path, size) }

    /// The value of a counter.
    package subscript(_ metric: CounterMetric) -> Int64 { unsafe counters[metric.rawValue] }

    /// The current values of a summary.
    package subscript(_ metric: SummaryMetric) -> SummaryReading {
        unsafe summaries[metric.rawValue].reading
    }

    /// The average of a summary with one to four decimals, without the cost of its other values.
    func mean(of metric: SummaryMetric) -> String {
        let summary = unsafe summaries + metric.rawValue
        return unsafe DecimalText.quotient(summary.pointee.sum, summary.pointee.count)
    }

    /// Sets everything back to 0, for `srst`.
    func reset() {
        for metric in CounterMetric.allCases { unsafe counters[metric.rawValue] = 0 }
        operations.reset()
        for metric in SummaryMetric.allCases {
            unsafe summaries[metric.rawValue] = Summary(hasPercentiles: metric.hasPercentiles)
        }
        reads = NamespaceSummaries()
        writes = NamespaceSummaries()
    }

    /// All metrics, in the order in which their names are declared.
    ///
    /// Labels are ascending.
    var samples: [MetricSample] {
        var samples = CounterMetric.allCases.map {
            MetricSample(MetricName.counters[$0.rawValue], .counter(self[$0]))
        }
        samples += operations.samples
        samples += SummaryMetric.allCases.map {
            MetricSample(MetricName.summaries[$0.rawValue], .summary(self[$0]))
        }
        samples += reads.readings.map {
            MetricSample("read_per_namespace", label: $0.name, .summary($0.reading))
        }
        samples += writes.readings.map {
            MetricSample("write_per_namespace", label: $0.name, .summary($0.reading))
        }
        return samples
    }
}
