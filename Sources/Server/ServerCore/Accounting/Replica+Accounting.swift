import AviaryRecords
import Tree

// What the replica tells the accounting: requests, late answers and notifications.

extension Replica {
    /// Adds a request that was chosen.
    @inline(never)
    func account(for frame: RawSpan, _ type: OpCode, _ connection: Connection) {
        // Type and xid come before the body. A connect request has no path.
        let body = frame.extracting(min(8, frame.byteCount)...)
        accounting.add(
            Accounting.Chosen(type: type, path: type.path(in: body), received: frame.byteCount),
            of: connection, now)
    }

    /// Measures a late answer, of a write or of a read behind one.
    @inline(__always)
    func account(
        forAnswerTo type: OpCode, _ connection: Connection, path: () -> Path?
    ) {
        guard accounting.isChosen(received: 0) else { return }
        accounting.add(Accounting.Chosen(type: type, path: path()), of: connection, now)
    }

    /// Adds the four letter words that were answered since the driver last took output.
    @inline(never)
    func accountForWords() { accounting.addWords(of: output.connections, now) }

    /// Measures the notifications of one change.
    func account(forNotifications count: Int, of path: Path, by change: TransactionHeader) {
        guard accounting.isChosen(notifications: count, now) else { return }
        accounting.add(
            notifications: count, of: path, by: change, from: clients[change.session], now)
    }
}
