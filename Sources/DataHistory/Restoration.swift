// Brings the history of a server back to an earlier moment: a snapshot from before it, and the
// transactions from there to the moment.

internal import AviaryJute
package import AviaryRecords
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

    let place: DataPlace
    /// The sessions with ephemeral znodes in the snapshot, if it has a part of later transactions.
    private var owners: Set<SessionID> = []
    /// Whether damage has ended the log.
    private var isCut = false

    private static let shownMax = 1000

    /// Finds the way to a moment; to the end of the files for nil.
    ///
    /// - Throws: an error if the files do not reach back to the moment, or are damaged before it.
    package init(_ place: DataPlace, to moment: Moment?) throws {
        guard let newest = place.snapshots.last else {
            throw StorageError(
                .notFound, "has no snapshot, from which a history begins",
                path: place.logs.first?.directory ?? "")
        }
        self.place = place
        snapshot = newest
        try readLog(to: moment)
        let bound: Zxid? =
            switch moment {
            case .zxid(let zxid): zxid
            case .time: leftOutCount > 0 ? target : nil
            case nil: nil
            }
        // The time of a snapshot is unknown, and before the first one there was perhaps no ensemble.
        if case .time = moment, bound == .zero { throw try refusal(earliest: nil) }
        try chooseSnapshot(upTo: bound)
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
                damage.append(error)
                // What follows the moment can be damaged.
                isCut = leftOutCount > 0 || moment == .zxid(target)
                if isCut { break }
                start = max(start, scan.last ?? .zero)
                var found = error
                found.advice = "what lies before it can be restored: --to \(start)"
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
            // The clock of a new leader may be behind. The first later time ends the history.
            if leftOutCount == 0, Restoration.isWithin(header, moment) {
                (target, time) = (entry.zxid, header.time)
                continue
            }
            if leftOutCount == 0 { try checkGap(before: entry.zxid, moment) }
            leftOutCount += 1
            guard known.count < Restoration.shownMax,
                let transaction = try? Transaction(decoding: entry.bytes)
            else { continue }
            for path in transaction.body.parts.compactMap(\.path) where known.insert(path).inserted
            {
                changed.append(path)
            }
        }
        // Such a time may lie in the part that cannot be read.
        if let hole, case .time = moment, target < start { throw hole }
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
        guard !next.follows(last) else { return }
        throw StorageError(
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
    private mutating func chooseSnapshot(upTo bound: Zxid?) throws {
        var problem: (zxid: Zxid, error: StorageError)?
        var partial: (file: DataFile, end: Zxid, owners: Set<SessionID>)?
        var earliest: Zxid?
        for (index, file) in place.snapshots.enumerated().reversed() {
            if let bound, file.zxid > bound { continue }
            var listing = SnapshotListing { _ in
                false
            } show: { _ in
            }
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
            let last = trailer.lastZxid ?? next ?? end
            if let bound, last > bound {
                partial = partial ?? (file, last, listing.owners)
                earliest = last
                continue
            }
            snapshot = file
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
                (partlyThrough, owners) = (last, listing.owners)
            }
            return try checkLog()
        }
        // If the log ends before the snapshot does, no later moment is complete either.
        if let partial, isCut, end < partial.end {
            (snapshot, partlyThrough, owners) = (partial.file, partial.end, partial.owners)
            return try checkLog()
        }
        if let problem { throw problem.error }
        throw try refusal(earliest: earliest)
    }

    /// Returns the error for a moment before the earliest one; that is the first snapshot for nil.
    private func refusal(earliest: Zxid?) throws(StorageError) -> StorageError {
        var first = ""
        if let zxid = earliest ?? place.snapshots.first?.zxid {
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
        return StorageError(
            .notFound, "does not reach back to that moment.\(first)",
            path: place.snapshots.first?.directory ?? "")
    }

    /// Throws if the log has a gap between the snapshot and the moment.
    private func checkLog() throws {
        var last = snapshot.zxid
        guard last < target else { return }
        var scan = try LogScan(place.logs, from: last.next, in: place.fileSystem)
        // What follows the moment can be damaged.
        while last < target, let (entry, file, offset) = try scan.next(), entry.zxid <= target {
            guard entry.zxid.follows(last) else {
                throw StorageError(
                    .damaged, "nothing is there between \(last) and \(entry.zxid)", path: file.path,
                    offset: offset)
            }
            last = entry.zxid
        }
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

    /// Writes the history into the directories of a server, which hold no history.
    ///
    /// Its last transactions have higher numbers than clients may have seen, and the time `now`
    /// (milliseconds since 1970). All servers of an ensemble need the same time.
    package func write(
        to directories: DataDirectories, in fileSystem: any FileSystem, at now: Int64
    ) throws {
        try write(to: directories, in: fileSystem, ending: [], at: now)
    }

    /// Writes the history, and then the end of these sessions, at `time` (milliseconds since 1970).
    func write(
        to directories: DataDirectories, in fileSystem: any FileSystem,
        ending sessions: Set<SessionID>, at time: Int64
    ) throws {
        for directory in [directories.snapshots, directories.logs] {
            try fileSystem.makeDirectory(directory)
            let names = try fileSystem.list(directory)
            if let name = names.first(where: { $0.hasPrefix("log.") || $0.hasPrefix("snapshot.") })
            {
                throw StorageError(
                    .refused, "is the history of a server; restore into an empty directory",
                    path: directory + "/" + name)
            }
        }
        let epoch = epoch(at: time)
        var log = TransactionLog(in: directories.logs, of: fileSystem)
        var scan = try LogScan(place.logs, from: snapshot.zxid.next, in: place.fileSystem)
        var size = 0
        var last = snapshot.zxid
        while last < target, let (entry, _, _) = try scan.next(), entry.zxid <= target {
            last = entry.zxid
            log.append(entry)
            size += entry.bytes.count
            guard size > 4 << 20 else { continue }
            try log.commit()
            size = 0
        }
        // The servers would follow the members that the history names, if these are newer than those in
        // their own files.
        var changes: [(session: SessionID, body: TransactionBody)] = [
            (.none, .setData("/zookeeper/config", data: [], version: -1))
        ]
        // No server would ever delete the ephemeral znodes of sessions that it does not know.
        changes += sessions.union(owners).sorted().map { ($0, .closeSession(ephemerals: nil)) }
        last = epoch.start
        for (session, body) in changes {
            last = last.next
            let header = TransactionHeader(
                session: session, cxid: .restored, zxid: last, time: time, type: body.type)
            var writer = JuteWriter()
            Transaction(header: header, body: body).write(to: &writer)
            log.append(LogEntry(zxid: last, bytes: writer.copyBytes()))
        }
        try log.commit()
        let epochs = EpochFiles(directories, in: fileSystem)
        try epochs.writeAccepted(epoch)
        try epochs.writeCurrent(epoch)
        let next = nextEpoch(at: time)
        try epochs.write(
            EpochFiles.Origin(
                first: endsFormerEnsemble ? epoch : .zero, next: next > epoch ? next : .zero))
        // The snapshot comes last: without it, no server starts from what is there.
        try copy(to: directories.snapshots, in: fileSystem)
    }

    private func copy(to directory: String, in fileSystem: any FileSystem) throws {
        let source = try place.fileSystem.open(snapshot.path, .read)
        let unfinished = directory + "/unfinished-restore"
        let target = try fileSystem.open(unfinished, .replace)
        var offset: Int64 = 0
        while true {
            let piece = try source.read(at: offset, count: 4 << 20)
            if piece.isEmpty { break }
            try target.write(piece.rawSpan, at: offset)
            offset += Int64(piece.count)
        }
        try target.sync()
        try fileSystem.rename(unfinished, to: directory + "/" + snapshot.name)
        try fileSystem.syncDirectory(directory)
    }
}

extension Zxid {
    /// Returns whether no transaction can lie between `last` and this one.
    fileprivate func follows(_ last: Zxid) -> Bool {
        self == last.next || epoch > last.epoch && counter == 1
    }
}
