package import AviaryRecords
package import Storage

/// The files of a server with any number of transactions, to measure what reads them.
///
/// Of ten transactions, one creates a znode and the others change the data of earlier ones. A server
/// starts from the files.
package struct WrittenHistory {
    /// The transactions of a log, as many as a server writes between two snapshots by default.
    private static let countOfLog = 75_000
    /// The bytes between two commits.
    private static let sizeOfCommit = 4 << 20
    private static let data = [UInt8](repeating: UInt8(ascii: "x"), count: 100)

    private let count: Int
    private var random = SeededGenerator(seed: 1)
    private var znodeCount = 0

    /// Prepares a history with `count` transactions.
    package init(count: Int) { self.count = count }

    /// The path of a znode: `/app/0000042`.
    package static func path(_ number: Int) -> Path {
        let digits = String(number)
        return Path("/app/" + String(repeating: "0", count: max(0, 7 - digits.count)) + digits)
    }

    /// Writes the files into empty directories.
    package mutating func write(
        to directories: DataDirectories, in fileSystem: any FileSystem
    ) throws(StorageError) {
        try directories.prepare(in: fileSystem)
        var snapshot = try SnapshotFileWriter(.zero, in: directories.snapshots, of: fileSystem)
        try snapshot.append(SnapshotItem.encodeBody(WrittenHistory.empty))
        _ = try snapshot.finish(SnapshotTrailer(digest: nil, lastZxid: .zero))
        var options = TransactionLog.Options()
        options.isSyncForced = false
        var log = TransactionLog(in: directories.logs, of: fileSystem, options: options)
        var size = 0
        for number in 1...max(1, count) {
            let transaction = next(number)
            let entry = LogEntry(zxid: transaction.header.zxid, bytes: transaction.encoded)
            log.append(entry)
            size += entry.bytes.count
            if number % WrittenHistory.countOfLog == 0 {
                try log.roll()
                size = 0
            } else if size > WrittenHistory.sizeOfCommit {
                try log.commit()
                size = 0
            }
        }
        try log.roll()
    }

    private mutating func next(_ number: Int) -> Transaction {
        let body: TransactionBody
        if number == 1 {
            body = WrittenHistory.create("/app", children: 2)
        } else if znodeCount == 0 || number % 10 == 0 {
            body = WrittenHistory.create(
                WrittenHistory.path(znodeCount), children: Int32(znodeCount + 1))
            znodeCount += 1
        } else {
            body = .setData(
                WrittenHistory.path(random.below(znodeCount)),
                data: WrittenHistory.data, version: 1)
        }
        return Transaction(
            header: TransactionHeader(
                session: SessionID(0x1_0000_0000_0000),
                cxid: Xid(Int32(truncatingIfNeeded: number)),
                zxid: Zxid(epoch: Epoch(1), counter: UInt32(number)),
                time: 1_700_000_000_000 + Int64(number), type: body.type), body: body)
    }

    private static func create(_ path: Path, children: Int32) -> TransactionBody {
        .create(
            CreateTransaction(
                path: path, data: data, acl: ACL.open, type: .create, isEphemeral: false,
                parentCVersion: children))
    }

    /// The empty database of Apache ZooKeeper.
    private static let empty: [SnapshotItem] = [
        .acl(index: 1, ACL.readOnly),
        .znode("", data: [], aclIndex: -1, StatPersisted()),
        .znode("/zookeeper", data: [], aclIndex: -1, StatPersisted()),
        .znode("/zookeeper/config", data: [], aclIndex: 1, StatPersisted(aversion: -1)),
        .znode("/zookeeper/quota", data: [], aclIndex: -1, StatPersisted()),
        .end,
    ]
}
