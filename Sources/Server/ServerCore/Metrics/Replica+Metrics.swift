import AviaryJute
package import AviaryRecords
import Configuration
package import Quorum
import Tree

// The measurements that the replica makes.

extension Replica {
    /// Records a transaction that has been applied.
    func measure(_ transaction: Transaction) {
        // The time comes from another server's clock and can have any value. A latency of more than
        // a day is limited to a day.
        let (elapsed, overflow) = now.wallMilliseconds.subtractingReportingOverflow(
            transaction.header.time)
        let sinceProposed = overflow ? 0 : min(max(0, elapsed), 86_400_000)
        metrics.record(.propagationLatency, sinceProposed)
        switch role {
        case .standalone: metrics.add(.outstandingChangesRemoved)
        case .leading:
            metrics.add(.outstandingChangesRemoved)
            metrics.add(.requestCommitQueued)
            metrics.add(.commitCount)
            metrics.record(.proposalLatency, sinceProposed)
            metrics.record(.quorumAckLatency, sinceProposed)
        case .following, .observing:
            metrics.add(.requestCommitQueued)
            metrics.add(.learnerCommitReceivedCount)
            metrics.record(.commitPropagationLatency, sinceProposed)
        case .looking, .failed: break
        }
        measureWrite(transaction.body)
    }

    private func measureWrite(_ body: TransactionBody) {
        switch body {
        case .create(let create):
            metrics.recordWrite(
                create.path.bytes.rawSpan, create.path.bytes.count + (create.data?.count ?? 0))
        case .setData(let path, let data, _):
            metrics.recordWrite(path.bytes.rawSpan, path.bytes.count + (data?.count ?? 0))
        case .delete(let path, _): metrics.recordWrite(path.bytes.rawSpan, path.bytes.count)
        case .multi(let bodies): for body in bodies { measureWrite(body) }
        default: break
        }
    }

    /// Records the size of a read: the path, the data or the names of the children, and the stat.
    ///
    /// Apache ZooKeeper counts the stat even if it is not sent.
    @inline(__always)
    func measureRead(
        _ path: RawSpan, _ index: ZnodeIndex, _ registry: WatchRegistry, _ size: Int
    ) {
        if registry == .data {
            return metrics.recordRead(path, path.byteCount + size - 4)
        }
        let count = tree.childCount(of: index)
        // The number of names and their lengths do not count.
        metrics.recordRead(path, path.byteCount + size - 4 - 4 * count)
    }

    /// Resets the statistics, for `srst`.
    func resetStatistics() {
        statistics.reset()
        metrics.reset()
    }

    /// Records a sync of the log that made entries durable.
    ///
    /// `zxid`: the last of them. `time`: the end of the sync, in monotonic milliseconds.
    package func measuredSync(
        through zxid: Zxid, entryCount: Int, milliseconds: Int64, at time: Int64
    ) {
        tracer.logged.passed(through: zxid, at: time)
        metrics.record(.fsynctime, milliseconds)
        statistics.syncTime.add(milliseconds)
        metrics.record(.syncProcessTime, milliseconds)
        metrics.record(.syncProcessorQueueFlushTimeMs, milliseconds)
        metrics.record(.syncProcessorBatchSize, Int64(entryCount))
        guard milliseconds > settings.keys.slowSyncMilliseconds else { return }
        statistics.slowSyncs += 1
        log(
            .warning,
            "fsync-ing the write ahead log in \(milliseconds) ms will adversely affect operation "
                + "latency: the disk is slow, or others use it")
    }

    /// Records the address of a learner; nil when its link has closed.
    package func noteAddress(_ address: String?, of link: LinkID) {
        statistics.learnerAddresses[link] = address
    }

    /// Returns all metrics for Prometheus.
    package func metricSamples(_ now: Moment) -> [MetricSample] {
        self.now = now
        return report.samples + heaviestSamples
    }
}

extension TreeEvent.Kind {
    var watchMetric: SummaryMetric {
        switch self {
        case .created: .nodeCreatedWatchCount
        case .deleted: .nodeDeletedWatchCount
        case .dataChanged: .nodeChangedWatchCount
        case .childrenChanged: .nodeChildrenWatchCount
        }
    }
}
