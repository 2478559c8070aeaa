// What is known of writes that no complete history has.

package import AviaryRecords
package import Storage

/// The transactions after a certain one that files still show, with gaps or without.
///
/// They cannot be kept: the history before them is not there, or a later leader has given them up.
package struct LaterWrites {
    /// How many there are.
    package private(set) var count = 0
    /// The last one.
    package private(set) var last = Zxid.zero
    /// Its time in milliseconds since 1970.
    package private(set) var time: Int64 = 0
    /// The znodes that they have changed, without repetition, and at most `pathsMax`.
    package private(set) var changed: [Path] = []
    private var known: Set<Path> = []
    /// Several servers can have the same transaction.
    private var numbers = TransactionNumbers()

    private static let pathsMax = 1000

    /// Begins with nothing.
    package init() {}

    /// Adds the transactions after `end` in these files.
    package mutating func read(_ place: DataPlace, after end: Zxid) throws(StorageError) {
        // The last file before `end` can have later transactions, too.
        let first = place.logs.lastIndex { $0.zxid <= end } ?? place.logs.startIndex
        for log in place.logs[first...] {
            try LogRemnants.read(log, after: end, in: place.fileSystem) { take($0) }
        }
    }

    private mutating func take(_ entry: LogEntry) {
        guard let transaction = try? Transaction(decoding: entry.bytes),
            numbers.insert(entry.zxid)
        else { return }
        count += 1
        if entry.zxid > last { (last, time) = (entry.zxid, transaction.header.time) }
        for path in transaction.body.parts.compactMap(\.path)
        where known.count < LaterWrites.pathsMax && known.insert(path).inserted {
            changed.append(path)
        }
    }
}
