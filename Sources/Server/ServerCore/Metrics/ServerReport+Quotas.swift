import AviaryJute
import AviaryRecords
import Tree

// The figures of all quotas in `mntr`: sums for each first name of a path, as in Apache ZooKeeper.

extension ServerReport {
    /// The metrics of all quotas; empty if there are none.
    var quotaSamples: [MetricSample] {
        var limits: [ByteString: QuotaText] = [:]
        var usages: [ByteString: QuotaText] = [:]
        for path in tree.quotaPaths {
            let name = path.topName
            if let limit = quotaText(QuotaPaths.limits(of: path)) {
                let count = limit.countHardLimit > -1 ? limit.countHardLimit : limit.count
                let bytes = limit.bytesHardLimit > -1 ? limit.bytesHardLimit : limit.bytes
                limits[name] = limits[name].adding(count: count, bytes: bytes)
            }
            if let usage = quotaText(QuotaPaths.usage(of: path)) {
                usages[name] = usages[name].adding(count: usage.count, bytes: usage.bytes)
            }
        }
        var samples: [MetricSample] = []
        for (kind, sums) in [("limit", limits), ("usage", usages)] {
            let sorted = sums.sorted { $0.key < $1.key }
            samples += sorted.map {
                MetricSample(
                    "quota_count_\(kind)_per_namespace", label: $0.key, .gauge($0.value.count))
            }
            samples += sorted.map {
                MetricSample(
                    "quota_bytes_\(kind)_per_namespace", label: $0.key, .gauge($0.value.bytes))
            }
        }
        samples += statistics.quotaRefusals.sorted { $0.key < $1.key }.map {
            MetricSample("quota_exceeded_error_per_namespace", label: $0.key, .counter($0.value))
        }
        return samples
    }

    private func quotaText(_ path: Path) -> QuotaText? {
        tree.find(path).flatMap { tree.quotaText(at: $0) }
    }
}

extension QuotaText? {
    fileprivate func adding(count: Int64, bytes: Int64) -> QuotaText {
        QuotaText(count: (self?.count ?? 0) &+ count, bytes: (self?.bytes ?? 0) &+ bytes)
    }
}
