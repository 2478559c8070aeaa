import AviaryJute
import AviaryRecords
import Configuration
import Tree

// Quotas, checked against the committed usage. A hard limit refuses a write, a soft limit only logs
// a warning. Without `enforceQuota` only applications' limits are checked, but all usage is counted.

extension Preparation {
    /// Throws if the write exceeds a hard limit.
    ///
    /// A write that reduces the usage is also refused if the result is still above the limit, as in
    /// Apache ZooKeeper.
    mutating func checkQuota(
        of path: Path, bytes: Int64, count: Int64, _ context: Context
    ) throws(ErrorCode) {
        let tree = context.tree
        let grows = bytes > 0 || count > 0
        guard enforcesQuotas || grows && policy.owner(of: path)?.quota != nil,
            let quota = tree.quotaPath(covering: path),
            let limitsIndex = tree.find(QuotaPaths.limits(of: quota))
        else { return }
        guard let limits = tree.quotaText(at: limitsIndex) else { throw .marshallingError }
        let countLimit = Limit(hard: limits.countHardLimit, soft: limits.count)
        let bytesLimit = Limit(hard: limits.bytesHardLimit, soft: limits.bytes)
        let isCounted = count != 0 && countLimit.value > -1
        let isWeighed = bytes != 0 && bytesLimit.value > -1
        guard isCounted || isWeighed, let usageIndex = tree.find(QuotaPaths.usage(of: quota)),
            let usage = tree.quotaText(at: usageIndex)
        else { return }
        if isCounted {
            try check(usage.count &+ count, against: countLimit, quota, of: "znodes")
        }
        if isWeighed {
            try check(usage.bytes &+ bytes, against: bytesLimit, quota, of: "bytes")
        }
    }

    private mutating func check(
        _ usage: Int64, against limit: Limit, _ quota: Path, of unit: String
    ) throws(ErrorCode) {
        guard usage > limit.value else { return }
        exceededQuota = ExceededQuota(
            path: quota, isRefused: limit.isHard,
            text: "quota of \(quota): \(usage) \(unit), over the "
                + "\(limit.isHard ? "hard" : "soft") limit of \(limit.value)")
        if limit.isHard { throw enforcesQuotas ? .quotaExceeded : noRoom }
    }

    /// The limit that applies: the soft limit counts only if there is no hard limit.
    private struct Limit {
        let value: Int64
        let isHard: Bool

        init(hard: Int64, soft: Int64) {
            self.isHard = hard > -1
            self.value = isHard ? hard : soft
        }
    }
}

/// A quota that a write has exceeded, for the log.
struct ExceededQuota {
    let path: Path
    /// Whether the write was refused.
    let isRefused: Bool
    let text: String
}
