// Brings the history of a server back to an earlier moment: a snapshot from before it, and the
// transactions from there to the moment.

internal import AviaryJute
package import AviaryRecords
import Configuration
package import Storage

/// The part of a server's files that leads to a moment.
package struct Restoration {
    /// The last transaction that stays; zero if only the snapshot does.
    package private(set) var target = Zxid.zero
    /// The time of that transaction; nil if it is in the snapshot only.
    package private(set) var time: Int64?
    /// The number of transactions after the moment, which are left out.
    package private(set) var leftOutCount = 0
    /// The last transaction in the files, also if only a snapshot has it.
    package private(set) var end = Zxid.zero
    /// The znodes that the left-out transactions have changed, without repetition, and at most
    /// `shownMax`.
    package private(set) var changed: [Path] = []
    /// The snapshot from which the history begins.
    package private(set) var snapshot: DataFile
    /// The last transaction that the snapshot has a part of, if that is later than `target`; nil if the
    /// history is exactly that of the moment.
    ///
    /// A server goes on while it writes a snapshot. If the log is damaged in this time, no complete
    /// moment is left.
    package private(set) var partlyThrough: Zxid?
    /// The damage that was found on the way, and that the moment does not need.
    package private(set) var damage: [StorageError] = []
    /// The latest epoch that clients may have seen, if the files do not show it.
    package var latestEpoch = Epoch.zero
    /// Whether this program gives the history to all servers of the ensemble.
    ///
    /// Only then may the epoch depend on the clock. Otherwise the user may type the command once on
    /// each host. A server with a later epoch than the others would not join them, and would win their
    /// next election without their writes. There the first leader takes its epoch from the clock.
    package var reachesAllServers = false
    /// The latest epoch of the restores on this machine that were ahead of the clock.
    ///
    /// The value can differ between hosts. So it changes the history only if `reachesAllServers` is true.
    /// Otherwise it only raises the epoch that the first leader begins.
    package var epochOfOthers = Epoch.zero
    /// Whether the servers refuse those that still have the former data.
    var endsFormerEnsemble = false

    /// Whether there is no snapshot, and the logs begin with the first transaction of the ensemble.
    ///
    /// Apache ZooKeeper 3.4 leaves such files. `snapshot` then stands for an empty tree.
    package private(set) var beginsEmpty = false
    /// The left-out transactions whose times are not after the moment.
    package private(set) var clock = BackwardClock(nil)

    /// The revoked certificates that only the left-out transactions name.
    private(set) var revokedLater: Set<String> = []
    /// The transaction that keeps revoked certificates out; nil if there are none.
    var revocation: TransactionBody?
    private(set) var place: DataPlace
    /// The sessions of the snapshot, and all owners of its ephemeral znodes.
    private(set) var snapshotSessions: Set<SessionID> = []
    /// Whether damage has ended the log.
    private var isCut = false

    private static let shownMax = 1000

    /// Finds the way to a moment; to the end of the files for nil.
    ///
    /// - Throws: an error if the files do not reach back to the moment, or are damaged before it.
    package init(_ place: DataPlace, to moment: Moment?) throws {
        self.place = place
        if let newest = place.snapshots.last {
            snapshot = newest
        } else if let first = place.logs.first, first.zxid.counter == 1,
            first.zxid.epoch <= Epoch(1)
        {
            snapshot = DataFile(.snapshot, .zero, in: first.directory)
            beginsEmpty = true
        } else {
            let log = place.logs.first.map { ", and the logs begin only with \($0.zxid)" } ?? ""
            throw StorageError(
                .notFound,
                "has no snapshot\(log). If the server has a dataLogDir, name its zoo.cfg",
                path: place.name)
        }
        clock = BackwardClock(moment)
        try readLog(to: moment)
        let bound: Zxid? =
            switch moment {
            case .zxid(let zxid): zxid
            case .time: leftOutCount > 0 ? target : nil
            case nil: nil
            }
        // The time of a snapshot is unknown, and before the first one there was perhaps no ensemble.
        if case .time = moment, bound == .zero { throw try refusal(earliest: nil) }
        if beginsEmpty { try checkLog() } else { try chooseSnapshot(upTo: bound, for: moment) }
        if let known = place.known.last, !known.isEpochStart, known > max(end, target),
            bound.map({ $0 > target }) ?? true, leftOutCount == 0, damage.isEmpty
        {
            throw StorageError(
                .damaged, "has nothing after \(target), although the server has logged \(known)",
                path: place.name,
                advice: "a log is missing. What is left can be restored: --to \(target)")
        }
    }

    /// Keeps a snapshot and the transactions after it up to `last`, whatever else is there.
    init(_ place: DataPlace, from snapshot: DataFile, through last: Zxid) throws {
        self.place = place
        self.snapshot = snapshot
        (target, end) = (last, last)
        try checkLog()
    }

    private mutating func readLog(to moment: Moment?) throws {
        var scan = try LogScan(place.logs, in: place.fileSystem)
        var start = Zxid.zero
        var hole: StorageError?
        var known: Set<Path> = []
        while true {
            let found: (entry: LogEntry, file: DataFile, offset: Int64)?
            do throws(StorageError) { found = try scan.next() } catch {
                guard error.code == .damaged else { throw error }
                let empty = emptyLog(error)
                if let empty, let last = scan.last, empty.next <= last.next {
                    // The logs before and after it hold all transactions.
                    damage.append(StorageError(.damaged, "is empty", path: error.path))
                    place.logs.removeAll { $0.path == error.path }
                    scan = try LogScan(place.logs, from: last.next, in: place.fileSystem)
                    continue
                }
                damage.append(error)
                // What follows the moment can be damaged.
                isCut = leftOutCount > 0 || moment == .zxid(target)
                if isCut { break }
                start = max(start, scan.last ?? .zero)
                var found = error
                found.advice = "what lies before it can be restored: --to \(start)"
                if let empty { found = empty.error(after: start) }
                // From a later snapshot, a server would start without what is damaged.
                let bridge = place.snapshots.first {
                    $0.zxid > start && Restoration.isWithin($0, moment)
                }
                guard let bridge else { throw found }
                (start, hole) = (bridge.zxid, found)
                scan = try LogScan(place.logs, from: start.next, in: place.fileSystem)
                continue
            }
            guard let (entry, file, offset) = found else {
                if let error = scan.damageAtTheEnd() { damage.append(error) }
                break
            }
            end = entry.zxid
            let header: TransactionHeader
            do throws(JuteError) {
                let bytes = entry.bytes.rawSpan
                var reader = JuteReader(bytes)
                header = try TransactionHeader(from: &reader)
            } catch {
                throw StorageError(
                    .damaged, "transaction \(entry.zxid) cannot be decoded", path: file.path,
                    offset: offset)
            }
            clock.take(header)
            // The clock of a new leader may be behind. The first later time ends the history.
            if leftOutCount == 0, Restoration.isWithin(header, moment) {
                (target, time) = (entry.zxid, header.time)
                continue
            }
            if leftOutCount == 0 { try checkGap(before: entry.zxid, moment) }
            leftOutCount += 1
            noteChanges(of: entry, &known)
        }
        // Such a time may lie in the part that cannot be read.
        if let hole, case .time = moment, target < start { throw hole }
    }

    private mutating func noteChanges(of entry: LogEntry, _ known: inout Set<Path>) {
        guard let transaction = try? Transaction(decoding: entry.bytes) else { return }
        switch transaction.body {
        case .setData(AccessPolicy.path, let data, _):
            revokedLater.formUnion(AccessPolicy(data)?.revoked ?? [])
        case .create(let new) where new.path == AccessPolicy.path:
            revokedLater.formUnion(AccessPolicy(new.data)?.revoked ?? [])
        default: break
        }
        guard known.count < Restoration.shownMax else { return }
        changed += transaction.body.parts.compactMap(\.path).filter { known.insert($0).inserted }
    }

    /// Returns the log of an error if it has no bytes, and another log follows.
    private func emptyLog(_ error: StorageError) -> EmptyLog? {
        guard let index = place.logs.dropLast().firstIndex(where: { $0.path == error.path }),
            (try? place.fileSystem.size(of: error.path)) == 0
        else { return nil }
        return EmptyLog(file: place.logs[index], next: place.logs[index + 1].zxid)
    }

    /// Throws if the moment lies where transactions are missing.
    ///
    /// A server that was away may have got a snapshot in their place. `next` is the first transaction
    /// after the moment.
    private func checkGap(before next: Zxid, _ moment: Moment?) throws(StorageError) {
        guard target > .zero, moment != .zxid(target) else { return }
        var last = target
        if case .zxid(let zxid) = moment {
            last = place.snapshots.last { $0.zxid <= zxid }.map { max(last, $0.zxid) } ?? last
        }
        guard place.hasGap(between: last, and: next) else { return }
        throw gap(between: last, and: next)
    }

    /// Throws if the snapshot may hold transactions from after a time.
    ///
    /// Only a log has the times of transactions. A new backup has none yet, and a server that was away
    /// may have got a snapshot that goes beyond its log.
    private func checkSnapshot(_ listing: SnapshotListing, isBefore time: Int64) throws {
        // A new leader names its snapshot after the start of its epoch, which is no transaction.
        let last = snapshot.zxid.isEpochStart ? listing.latestZxid : snapshot.zxid
        guard target == .zero || min(last, snapshot.zxid) > target else { return }
        if let written = FileChange.nanoseconds(snapshot.path), written / 1_000_000 <= time {
            return
        }
        guard target > .zero else { throw try refusal(earliest: snapshot.zxid) }
        throw gap(between: target, and: snapshot.zxid)
    }

    private func gap(between last: Zxid, and next: Zxid) -> StorageError {
        StorageError(
            .notFound,
            "has nothing between \(last) and \(next). Go to one of these: --to \(last), or --to \(next)",
            path: place.logs.first?.directory ?? "")
    }

    private static func isWithin(_ snapshot: DataFile, _ moment: Moment?) -> Bool {
        if case .zxid(let zxid) = moment { snapshot.zxid <= zxid } else { true }
    }

    private static func isWithin(_ header: TransactionHeader, _ moment: Moment?) -> Bool {
        switch moment {
        case .zxid(let zxid): header.zxid <= zxid
        case .time(let time): header.time <= time
        case nil: true
        }
    }

    /// Chooses the newest complete snapshot that holds nothing after the moment.
    ///
    /// A server goes on while it writes a snapshot, so a snapshot may hold later transactions than
    /// its name says.
    private mutating func chooseSnapshot(upTo bound: Zxid?, for moment: Moment?) throws {
        var problem: (zxid: Zxid, error: StorageError)?
        var partial: (file: DataFile, end: Zxid, sessions: Set<SessionID>)?
        var earliest: Zxid?
        for (index, file) in place.snapshots.enumerated().reversed() {
            if let bound, file.zxid > bound { continue }
            var listing = SnapshotListing()
            let trailer: SnapshotTrailer
            do throws(StorageError) {
                trailer = try SnapshotFileReader.read(file, in: place.fileSystem, into: &listing)
            } catch {
                guard error.code == .damaged else { throw error }
                damage.append(error)
                problem = problem ?? (file.zxid, error)
                continue
            }
            let next = place.snapshots.dropFirst(index + 1).first?.zxid
            // Before 3.9, the digest names the last transaction, and the first snapshot has none.
            let known = file.zxid == .zero ? trailer.digest?.zxid ?? .zero : trailer.digest?.zxid
            let shown = known.map { max($0, file.zxid) }.flatMap {
                $0 >= listing.latestZxid ? $0 : nil
            }
            let last = trailer.lastZxid ?? shown ?? next ?? end
            let sessions = listing.owners.union(listing.sessions.keys)
            if let bound, last > bound {
                partial = partial ?? (file, last, sessions)
                earliest = last
                continue
            }
            (snapshot, snapshotSessions) = (file, sessions)
            if case .time(let time) = moment { try checkSnapshot(listing, isBefore: time) }
            if target < file.zxid { (target, time) = (file.zxid, nil) }
            end = max(end, target)
            // All that a snapshot has was in the log before, unless a leader has sent it.
            if bound == nil, let problem, problem.zxid > max(end, target),
                !problem.zxid.isEpochStart
            {
                var error = problem.error
                error.advice = "what lies before it can be restored: --to \(target)"
                throw error
            }
            // A new leader's snapshot ends with the start of its epoch, which is no transaction.
            if let last = trailer.lastZxid, last > max(end, target), !last.isEpochStart {
                partlyThrough = last
            }
            return try checkLog()
        }
        // If the log ends before the snapshot does, no later moment is complete either.
        if let partial, isCut, end < partial.end {
            (snapshot, partlyThrough, snapshotSessions) = partial
            return try checkLog()
        }
        if let problem { throw problem.error }
        throw try refusal(earliest: earliest)
    }

    /// Returns the error for a moment before the earliest one; that is the first snapshot for nil.
    private func refusal(earliest: Zxid?) throws(StorageError) -> StorageError {
        var first = ""
        if let zxid = earliest ?? (place.snapshots.first ?? place.logs.first)?.zxid {
            first = " The earliest is \(zxid)"
            // If only the snapshot has this transaction, the time is that of the next one.
            var scan = try LogScan(place.logs, from: zxid, in: place.fileSystem)
            if let entry = (try? scan.next())?.entry,
                let transaction = try? Transaction(decoding: entry.bytes)
            {
                first += ", or by time \(HistoryText.time(transaction.header.time))"
            }
            first += "."
        }
        let wrongClock = clock.warning.map { " " + $0 } ?? ""
        return StorageError(
            .notFound, "does not reach back to that moment.\(first)\(wrongClock)",
            path: snapshot.directory)
    }

    /// Returns the epoch of a history that is written at `time` (milliseconds since 1970).
    package func epoch(at time: Int64) -> Epoch {
        let known = max(max(end, target).epoch, latestEpoch)
        guard reachesAllServers else { return Epoch(restoringAfter: known, at: 0) }
        return Epoch(restoringAfter: max(known, epochOfOthers), at: time)
    }

    /// Returns the lowest epoch that a server may begin from a history that is written at `time`.
    package func nextEpoch(at time: Int64) -> Epoch {
        max(epoch(at: time), Epoch(restoringAfter: epochOfOthers, at: 0))
    }
}

/// A log without any byte, before another log.
private struct EmptyLog {
    let file: DataFile
    /// The first transaction of the next log.
    let next: Zxid

    /// Returns the error that names the ways out; `last` is the transaction before the file.
    func error(after last: Zxid) -> StorageError {
        let others = "a backup or another server may have the file. What lies before it can be "
        let removal =
            next.follows(last)
            ? ". A crash can also leave an empty log. To go on without it, move it away: writes "
                + "that it held are then lost" : ""
        return StorageError(
            .damaged, "is empty, and may have held the transactions between \(last) and \(next)",
            path: file.path, advice: others + "restored: --to \(last)" + removal)
    }
}

extension Zxid {
    /// Returns whether no transaction can lie between `last` and this one.
    func follows(_ last: Zxid) -> Bool {
        self == last.next || epoch > last.epoch && counter == 1
    }
}
