// Reads the logs for `aviary log` and `aviary history`, and tells what makes a list incomplete.

internal import AviaryJute
package import AviaryRecords
package import Storage

/// The transactions of one history between two moments.
package struct LogListing {
    private let place: DataPlace
    private let from: Moment?
    private let to: Moment?

    /// Creates a listing; a moment that is nil sets no limit.
    package init(_ place: DataPlace, from: Moment?, to: Moment?) {
        (self.place, self.from, self.to) = (place, from, to)
    }

    /// Calls `take` for each wanted transaction up to the end, and `note` for each warning.
    ///
    /// If the beginning is a time, `take` also gets earlier transactions.
    package func read(
        where isWanted: (RawSpan) -> Bool, note: (String) -> Void, take: (Transaction) -> Void
    ) throws(StorageError) {
        var start = Zxid.zero
        if case .zxid(let zxid)? = from { start = zxid }
        var previous: Zxid?
        if let first = place.logs.first, first.zxid < start { previous = Zxid(start.rawValue - 1) }
        var clock = BackwardClock(to)
        var isLate = false
        var scan = try LogScan(place.logs, from: start, in: place.fileSystem)
        while true {
            let found: (entry: LogEntry, file: DataFile, offset: Int64)?
            do throws(StorageError) {
                found = try scan.next { bytes in
                    var reader = JuteReader(bytes)
                    guard let header = try? TransactionHeader(from: &reader) else { return true }
                    let wasLate = isLate
                    isLate = to?.isBefore(header.zxid, header.time) ?? false
                    if let last = previous, place.hasGap(between: last, and: header.zxid),
                        !(wasLate && isLate), to != .zxid(last),
                        from?.isAfter(header.zxid, header.time) != true
                    {
                        note(LogListing.gap("between \(last) and \(header.zxid)"))
                    }
                    previous = header.zxid
                    clock.take(header)
                    // Zxids only grow, so the list ends here. Times can go back.
                    if isLate, case .zxid? = to { return true }
                    return !isLate && isWanted(bytes)
                }
            } catch {
                // What follows the end can be damaged.
                guard isLate, error.code == .damaged else { throw error }
                break
            }
            guard let (entry, file, offset) = found, !isLate else { break }
            guard let transaction = try? Transaction(decoding: entry.bytes) else {
                throw StorageError(
                    .damaged, "transaction \(entry.zxid) cannot be decoded", path: file.path,
                    offset: offset)
            }
            take(transaction)
        }
        if let warning = clock.warning { note(warning) }
        guard !isLate, let last = scan.last, to != .zxid(last) else { return }
        if let newest = place.snapshots.last, newest.zxid > last, !newest.zxid.isEpochStart {
            note(LogListing.gap("after \(last), although a snapshot reaches \(newest.zxid)"))
        } else if let known = place.known.last, known > last, !known.isEpochStart {
            note(LogListing.gap("after \(last), although the server has logged \(known)"))
        }
    }

    private static func gap(_ place: String) -> String {
        "The logs have nothing \(place), so changes may be missing here. A log was deleted, or the "
            + "server got a snapshot in its place. Another server or a backup may have them: --data DIR"
    }
}

/// Finds transactions whose times are before a moment, but that follow one with a later time.
package struct BackwardClock {
    /// The last such transaction; nil if there is none.
    package private(set) var last: Zxid?
    private var count = 0
    private var limit = Int64.max
    /// The first transaction with a later time than the moment.
    private var ahead: (zxid: Zxid, time: Int64)?

    init(_ moment: Moment?) {
        if case .time(let time)? = moment { limit = time }
    }

    mutating func take(_ header: TransactionHeader) {
        if header.time > limit {
            ahead = ahead ?? (header.zxid, header.time)
        } else if ahead != nil {
            (last, count) = (header.zxid, count + 1)
        }
    }

    /// What the user must know; nil if the times agree with the order of the transactions.
    package var warning: String? {
        guard let ahead, let last else { return nil }
        let later = count == 1 ? "1 later transaction is" : "\(count) later transactions are"
        return "A clock was wrong: transaction \(ahead.zxid) has the time "
            + "\(HistoryText.time(ahead.time)), but \(later) not after \(HistoryText.time(limit)). "
            + "For everything up to the last of these: --to \(last)"
    }
}
