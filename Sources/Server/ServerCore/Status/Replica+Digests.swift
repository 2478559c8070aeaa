import AviaryRecords
import Configuration
import Quorum
import Tree

// Compares the tree with the leader's, and tells the digests by which the launcher compares all servers.

/// The last comparison of the tree with the digest in a transaction.
struct DigestComparison {
    let zxid: Zxid
    /// The digest of the leader's tree after that transaction.
    let leaderDigest: UInt64
    let isDifferent: Bool
}

extension Replica {
    /// Compares the tree with the leader's after a transaction.
    ///
    /// If they differ, the leader may be the one that is wrong. `TreePoll` finds that out.
    func compareDigest(_ transaction: Transaction) {
        guard let digest = transaction.digest, digest.version == TransactionDigest.version else {
            return
        }
        let zxid = transaction.header.zxid
        let isDifferent = database.differs(from: digest, at: zxid)
        if isDifferent {
            metrics.add(.digestMismatchesCount)
            if !differsFromLeader {
                log(
                    .error,
                    "The tree differs from the leader's after \(zxid): digest \(tree.digest), not "
                        + "\(digest.treeDigest). Either can be wrong: 'aviary doctor' compares "
                        + "all servers")
            }
        }
        warnings.comparison = DigestComparison(
            zxid: zxid, leaderDigest: digest.treeDigest, isDifferent: isDifferent)
        if isDifferent { doubtTree() } else if zxid >= database.aheadThrough { treePoll.agreed() }
    }

    /// Whether the tree differed at the last comparison, and no snapshot has replaced it since.
    var differsFromLeader: Bool {
        warnings.comparison.map { $0.isDifferent && $0.zxid > database.aheadThrough } ?? false
    }

    /// The digests of the present tree at every 128th zxid, newest last.
    var comparableDigests: [DigestLogEntry] {
        database.digests.filter { $0.zxid >= database.aheadThrough }
    }

    /// The digest of the tree now, and the leader's at the same zxid if it is known.
    var digestSamples: [MetricSample] {
        guard settings.keys.digestEnabled, role != .looking, let epoch = peer?.status.currentEpoch
        else {
            return []
        }
        // Before the first transaction of an epoch, only the leader's last zxid is in that epoch.
        let zxid = max(lastZxid, epoch.start)
        guard zxid >= database.aheadThrough else { return [] }
        func sample(_ name: String, _ digest: UInt64) -> MetricSample {
            MetricSample(name, .text("\(zxid.hex): \(Int64(bitPattern: digest))"))
        }
        let own = sample("tree_digest", tree.digest)
        guard !isPrimary, let last = warnings.comparison, last.zxid == zxid else { return [own] }
        return [own, sample("leader_tree_digest", last.leaderDigest)]
    }
}
