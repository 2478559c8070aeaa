import AviaryJute
import AviaryRecords
import Configuration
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
        noteUse(by: frame, type, connection)
    }

    /// Notes the permission that a request needs; of a multi, that of its first operation.
    @inline(never)
    func noteUse(by frame: RawSpan, _ type: OpCode, _ connection: Connection) {
        // A client with only an address can be no application.
        guard connection.credentials.count > 1 else { return }
        let body = frame.extracting(min(8, frame.byteCount)...)
        var reader = JuteReader(body)
        guard type != .sync, let path = type.path(in: body),
            let kind = type == .multi ? (try? MultiHeader(from: &reader))?.type : type
        else { return }
        let right: Permissions =
            switch kind.ordinary {
            case .create, .create2, .createContainer, .createTTL: .create
            case .delete: .delete
            case .setData: .write
            case .setACL: .admin
            default: .read
            }
        connection.uses.add(.init(right, path))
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
