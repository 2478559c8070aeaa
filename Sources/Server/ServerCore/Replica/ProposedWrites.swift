import AviaryRecords
import DequeModule
import Storage

/// The transactions that are proposed and not applied yet.
struct ProposedWrites {
    /// The most decoded transactions to keep; the others are decoded again when they are committed.
    private static let decodedMax = 10_000

    /// Members of an ensemble: transactions that this server has proposed or received.
    ///
    /// Keeping them saves decoding them again.
    private var decoded = Deque<Transaction>()
    /// Standalone only: the last zxid assigned.
    var lastZxid = Zxid.zero
    /// Standalone only: log entries that the disk has not got yet.
    private(set) var batch: [LogEntry] = []
    /// Standalone only: transactions that are not durable yet, in `batch` or at the disk.
    private var undurable = Deque<Transaction>()

    // MARK: Members of an ensemble

    /// Keeps a transaction until it is committed.
    mutating func keep(_ transaction: consuming Transaction) {
        if decoded.count < ProposedWrites.decodedMax { decoded.append(transaction) }
    }

    /// Returns a committed transaction; nil if it was not kept.
    mutating func take(_ zxid: Zxid) -> Transaction? {
        // Earlier ones were given up, for example when a learner got a snapshot.
        while let first = decoded.popFirst() {
            if first.header.zxid == zxid { return first }
            guard first.header.zxid > zxid else { continue }
            decoded.prepend(first)
            break
        }
        return nil
    }

    // MARK: Standalone servers

    /// Adds a transaction to the next log entries.
    mutating func append(_ transaction: Transaction, _ bytes: [UInt8]) {
        lastZxid = transaction.header.zxid
        undurable.append(transaction)
        batch.append(LogEntry(zxid: lastZxid, bytes: bytes))
    }

    /// Notes that the disk has got all log entries.
    mutating func batchAppended() { batch.removeAll(keepingCapacity: true) }

    /// Returns the next transaction that has become durable, in order.
    mutating func takeDurable(through zxid: Zxid) -> Transaction? {
        guard let first = undurable.first, first.header.zxid <= zxid else { return nil }
        return undurable.removeFirst()
    }

    // MARK: The end of an epoch

    /// Gives up everything that was proposed.
    mutating func removeAll() {
        decoded.removeAll()
        undurable.removeAll()
    }
}
