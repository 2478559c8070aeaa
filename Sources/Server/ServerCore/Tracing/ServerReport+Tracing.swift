import AviaryJute

// The metrics about slow requests and early warnings. Apache ZooKeeper has none of them.

extension ServerReport {
    /// The present number of early warnings of each kind.
    var earlyWarnings: [(kind: String, count: Int64)] {
        standingWarnings.map { ($0.kind, Int64($0.all.count)) }
    }

    var tracingSamples: [MetricSample] {
        let slow = slowRequests
        var samples = [MetricSample("slow_request_count", .counter(slow.count))]
        samples += RequestTrace.Cause.allCases.map {
            MetricSample(
                "slow_request_time", label: ByteString($0.name), .counter(slow.times[$0.rawValue]))
        }
        samples += [
            MetricSample("span_sent_count", .counter(spans.sent)),
            MetricSample("span_dropped_count", .counter(spans.dropped)),
        ]
        samples += earlyWarnings.map {
            MetricSample("early_warnings", label: ByteString($0.kind), .gauge($0.count))
        }
        samples += disks.sorted { $0.key < $1.key }.map {
            MetricSample("disk_free_bytes", label: ByteString($0.key), .gauge($0.value.freeBytes))
        }
        if let end = warnings.certificateEnd {
            let left = end - now.wallMilliseconds / 1000
            samples.append(MetricSample("certificate_seconds_left", .gauge(left)))
        }
        samples += warnings.supervisor?.samples(at: now.wallMilliseconds) ?? []
        samples += warnings.backup?.samples(at: now.wallMilliseconds) ?? []
        return samples + memorySamples + doctorSamples
    }
}
