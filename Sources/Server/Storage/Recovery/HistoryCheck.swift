package import AviaryRecords

/// Decides whether the transactions that a reader gets after a snapshot are the whole history.
///
/// Three things can show that a log is missing:
///
/// - Within an epoch, the zxids have no gaps.
/// - All `KnownZxids` after the snapshot must come.
/// - Logs of Apache ZooKeeper have no such list. If one of them begins a later epoch, and from there on
///   the tree does not have the digests in the log, a log before it is missing.
///
/// Other digests that differ prove no loss: the leader that wrote them may have had the wrong tree.
package struct HistoryCheck {
    private let known: Set<Zxid>
    /// The known zxids that must still come, in ascending order.
    private var awaited: ArraySlice<Zxid>
    private var skipped: [LogGap] = []
    /// The last step to a later epoch that neither the list nor a digest has confirmed.
    private var unconfirmed: LogGap?
    /// The first transaction from which on all digests differ, and the step that explains it.
    private var difference: (from: Zxid, step: LogGap?)?
    /// The newest transaction so far; at first the zxid of the snapshot.
    package private(set) var last: Zxid

    /// Begins after the snapshot at `start`; `known` has transactions that the history contains.
    package init(after start: Zxid, known: [Zxid]) {
        self.known = Set(known)
        // The start of an epoch is no transaction.
        self.awaited = known.filter { $0 > start && !$0.isEpochStart }.sorted()[...]
        self.last = start
    }

    /// Handles the next transaction of the log; returns false if it came before.
    ///
    /// After a power failure, a log can hold transactions that the next one holds again. To apply an
    /// older one after a newer one would bring former data back.
    package mutating func received(_ zxid: Zxid, beginsLog: Bool) -> Bool {
        guard zxid > last else { return receivedLate(zxid) }
        var isAfterGap = !zxid.isNext(after: last)
        while let next = awaited.first, next <= zxid {
            if next < zxid { isAfterGap = true }
            awaited.removeFirst()
        }
        if isAfterGap {
            skipped.append(LogGap(after: last, before: zxid))
        } else if beginsLog, zxid != last.next, !known.contains(zxid) {
            unconfirmed = LogGap(after: last, before: zxid)
        }
        last = zxid
        return true
    }

    private mutating func receivedLate(_ zxid: Zxid) -> Bool {
        guard let index = skipped.firstIndex(where: { $0.after < zxid && zxid < $0.before }) else {
            return false
        }
        let gap = skipped[index]
        if zxid.isNext(after: gap.after) {
            skipped[index] = LogGap(after: zxid, before: gap.before)
        }
        if skipped[index].after.next == gap.before { skipped.remove(at: index) }
        return true
    }

    /// Handles the comparison of the tree with the digest of the last received transaction.
    package mutating func compared(isEqual: Bool) {
        if isEqual {
            // A snapshot can hold a part of one more transaction than it says.
            difference = nil
        } else if difference == nil {
            difference = (last, unconfirmed)
        }
        unconfirmed = nil
    }

    /// The places at which transactions are missing, in ascending order.
    package var gaps: [LogGap] {
        (skipped + [difference?.step].compactMap { $0 }).sorted { $0.after < $1.after }
    }

    /// Whether the zxids alone show a gap.
    package var hasSkipped: Bool { !skipped.isEmpty }

    /// Whether a log has begun a later epoch, and only a digest can show that none is missing before it.
    package var needsDigest: Bool { unconfirmed != nil }

    /// The newest known transaction, if the log has ended before it.
    package var missingEnd: Zxid? { awaited.last }

    /// The first transaction from which on the tree does not have the digests in the log.
    var differsFrom: Zxid? { difference?.from }
}

extension Zxid {
    /// Returns whether the numbers show no transaction between `other` and this one.
    func isNext(after other: Zxid) -> Bool {
        self == other.next || (epoch > other.epoch && counter <= 1)
    }
}
