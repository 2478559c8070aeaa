// The metric names of Apache ZooKeeper 3.10, so that existing dashboards and alerts keep working.
// The name of a case, in words joined by underscores, is the name of the metric. Metrics of Java
// parts that do not exist here stay 0.

/// Counters, which only increase.
package enum CounterMetric: Int, CaseIterable, Sendable {
    case addDeadWatcherStallTime, bytesReceivedCount, cnxnClosedWithoutZkServerRunning,
        commitCount, connectionDropCount, connectionRejected, connectionRequestCount,
        connectionRevalidateCount, deadWatchersCleared, deadWatchersQueued, diffCount,
        digestMismatchesCount, ensembleAuthFail, ensembleAuthSkip, ensembleAuthSuccess,
        insecureAdminCount, largeRequestsRejected, learnerCommitReceivedCount,
        learnerProposalReceivedCount, lookingCount, outstandingChangesQueued,
        outstandingChangesRemoved, prepProcessorRequestQueued, proposalCount,
        quitLeadingDueToDisloyalVoter, requestCommitQueued, requestThrottleWaitCount,
        requestsNotForwardedToCommitProcessor, responseBytes, responsePacketCacheHits,
        responsePacketCacheMisses, responsePacketGetChildrenCacheHits,
        responsePacketGetChildrenCacheMisses, restoreErrorCount, restoreRateLimitedCount,
        revalidateCount, sessionlessConnectionsExpired, skipLearnerRequestToNextProcessorCount,
        snapCount, snapshotErrorCount, snapshotRateLimitedCount, staleReplies, staleRequests,
        staleRequestsDropped, staleSessionsExpired, syncProcessorRequestQueued, throttledOps,
        tlsHandshakeExceeded, unrecoverableErrorCount, unsuccessfulHandshake, watchBytes

    // Since Apache ZooKeeper 3.10.
    case ttlNodeCreatedCount, ttlNodeDeletedCount
}

/// Measurements that repeat.
///
/// Each keeps its count, sum, minimum and maximum.
package enum SummaryMetric: Int, CaseIterable, Sendable {
    case commitCommitProcReqQueued, commitProcessTime,
        concurrentRequestProcessingInCommitProcessor, connectionTokenDeficit, dbinittime,
        electionTime, followerSyncTime, fsynctime, inflightDiffCount, inflightSnapCount,
        leaderUnavailableTime, learnerRequestProcessorQueueSize, nettyQueuedBufferCapacity,
        nodeChangedWatchCount, nodeChildrenWatchCount, nodeCreatedWatchCount,
        nodeDeletedWatchCount, observerSyncTime, pendingSessionQueueSize, prepProcessTime,
        prepProcessorQueueSize, proposalProcessTime, readCommitProcIssued,
        readCommitProcReqQueued, readsAfterWriteInSessionQueue, readsIssuedFromSessionQueue,
        requestsInSessionQueue, restoreTime, sessionQueuesDrained, snapshottime,
        socketClosingTime, startupSnapLoadTime, startupTxnsLoadTime, startupTxnsLoaded,
        syncProcessTime, syncProcessorBatchSize, syncProcessorQueueSize,
        timeWaitingEmptyPoolInCommitProcessorReadMs, unavailableTime,
        writeBatchTimeInCommitProcessor, writeCommitProcIssued, writeCommitProcReqQueued

    // The following metrics have percentiles.
    case closeSessionPrepTime, commitPropagationLatency, deadWatchersCleanerLatency,
        jvmPauseTimeMs, localWriteCommittedTimeMs, omCommitProcessTimeMs,
        omProposalProcessTimeMs, prepProcessorQueueTimeMs, propagationLatency,
        proposalAckCreationLatency, proposalLatency, quorumAckLatency, readCommitprocTimeMs,
        readFinalProcTimeMs, readlatency, requestThrottleQueueTimeMs, serverWriteCommittedTimeMs,
        syncProcessorQueueAndFlushTimeMs, syncProcessorQueueFlushTimeMs,
        syncProcessorQueueTimeMs, updatelatency, writeCommitprocTimeMs, writeFinalProcTimeMs

    /// Whether samples are kept to compute percentiles.
    var hasPercentiles: Bool { rawValue >= SummaryMetric.closeSessionPrepTime.rawValue }
}

/// The names of the metrics for monitors.
enum MetricName {
    /// Returns the name of a metric, such as `bytes_received_count` for `bytesReceivedCount`.
    static func of(_ metric: some RawRepresentable<Int>) -> String {
        var name = ""
        for letter in String(describing: metric) {
            name += letter.isUppercase ? "_" + letter.lowercased() : String(letter)
        }
        return name
    }

    static let counters = CounterMetric.allCases.map(of)
    static let summaries = SummaryMetric.allCases.map(of)
}
