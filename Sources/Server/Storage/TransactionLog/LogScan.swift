package import AviaryRecords

/// Reads logs for a person or a tool, while a server may be writing them.
///
/// It changes nothing. Damage is an error with the place.
package struct LogScan: ~Copyable {
    private let logs: [DataFile]
    private let fileSystem: any FileSystem
    private var walk: LogWalk
    private let start: Zxid
    /// The last transaction that was read.
    package private(set) var last: Zxid?
    /// The damage in the log before the one that begins with the start; nil if there is none.
    ///
    /// The search goes on after it. A server does not start from such files, because that log may have
    /// reached further than all others.
    package private(set) var earlierDamage: StorageError?

    /// Begins at `start`, or at the first transaction after it.
    package init(
        _ logs: [DataFile], from start: Zxid = .zero, in fileSystem: any FileSystem
    ) throws(StorageError) {
        self.logs = logs
        self.fileSystem = fileSystem
        self.start = start
        walk = try LogWalk(
            DataFile.holding(from: start, of: logs), in: fileSystem, purpose: .start)
    }

    /// Returns the next transaction, with the file and the offset of its record; nil at the end.
    ///
    /// A log may hold a transaction twice. The second one is left out.
    package mutating func next() throws(StorageError) -> (
        entry: LogEntry, file: DataFile, offset: Int64
    )? { try next { _ in true } }

    /// Returns the next transaction whose bytes are wanted.
    ///
    /// The checksums of all others are checked too, but nothing is copied or decoded. So this is
    /// many times faster than a look at each transaction.
    package mutating func next(
        where isWanted: (RawSpan) -> Bool
    ) throws(StorageError) -> (entry: LogEntry, file: DataFile, offset: Int64)? {
        var last = last
        defer { self.last = last }
        let found: LogRecord?
        do throws(StorageError) {
            found = try LogScan.next(of: &walk, from: start, after: &last, where: isWanted)
        } catch {
            guard error.code == .damaged else { throw error }
            found = try readAgain(after: &last, where: isWanted)
        }
        guard let found else { return nil }
        return (LogEntry(zxid: found.zxid, bytes: found.entry), walk.file, found.offset)
    }

    /// Returns the damage in the very last record, after `next` has returned nil.
    ///
    /// The scan takes that record for one that a crash has torn. If a single wrong byte explains it, it
    /// may have been acknowledged.
    package func damageAtTheEnd() -> StorageError? {
        guard let repair = walk.repairs.first(where: { $0.offset > 0 }),
            let log = logs.first(where: { $0.path == repair.path }),
            let record = try? DamagedRecord(in: log, at: repair.offset, of: fileSystem),
            !record.bytes.places.isEmpty
        else { return nil }
        return StorageError(.damaged, repair.reason, path: repair.path, offset: repair.offset)
    }

    /// Returns the next wanted record although there seems to be damage.
    private mutating func readAgain(
        after last: inout Zxid?, where isWanted: (RawSpan) -> Bool
    ) throws(StorageError) -> LogRecord? {
        let damage: StorageError
        do throws(StorageError) {
            // A server that writes at this moment can show a part of its record and the one after
            // it. So damage counts only if it is still there when it is read again.
            let files = DataFile.holding(from: last?.next ?? start, of: logs)
            return try read(files, after: &last, where: isWanted)
        } catch { damage = error }
        let rest = Array(logs.drop { $0.zxid < start })
        guard damage.code == .damaged, last == nil, rest.first?.zxid == start else {
            throw LogScan.error(damage, after: last)
        }
        let found: LogRecord?
        do throws(StorageError) { found = try read(rest, after: &last, where: isWanted) } catch {
            throw LogScan.error(error, after: last)
        }
        // A crash can leave an empty file, which replaces nothing.
        if last == nil { throw damage }
        earlierDamage = damage
        return found
    }

    private mutating func read(
        _ files: [DataFile], after last: inout Zxid?, where isWanted: (RawSpan) -> Bool
    ) throws(StorageError) -> LogRecord? {
        var again = try LogWalk(files, in: fileSystem, purpose: .start)
        let found = try LogScan.next(of: &again, from: start, after: &last, where: isWanted)
        walk = consume again
        return found
    }

    /// Returns the next wanted record that was not read before.
    private static func next(
        of walk: inout LogWalk, from start: Zxid, after last: inout Zxid?,
        where isWanted: (RawSpan) -> Bool
    ) throws(StorageError) -> LogRecord? {
        try walk.next { zxid, bytes in
            guard zxid >= start, last.map({ zxid > $0 }) ?? true else { return false }
            last = zxid
            return isWanted(bytes)
        }
    }

    /// Adds the last transaction before the damage to its message.
    private static func error(_ error: StorageError, after last: Zxid?) -> StorageError {
        guard error.code == .damaged, let last else { return error }
        var error = error
        error.advice = "all transactions up to \(last) can be read"
        return error
    }
}
