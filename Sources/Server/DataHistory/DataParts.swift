// What `aviary log` and `aviary history` read.

internal import AviaryJute
package import AviaryRecords
package import Storage

/// The part of a history between two moments; a moment that is nil sets no limit.
package struct Period {
    let from: Moment?
    let to: Moment?

    package init(from: Moment?, to: Moment?) { (self.from, self.to) = (from, to) }

    /// Whether the period begins after the transaction with this zxid and time.
    func isAfter(_ zxid: Zxid, _ time: Int64) -> Bool { from?.isAfter(zxid, time) ?? false }

    /// Whether the period ends before the transaction with this zxid and time.
    func isBefore(_ zxid: Zxid, _ time: Int64) -> Bool { to?.isBefore(zxid, time) ?? false }
}

/// The files of one server, or the parts of a backup.
package struct DataParts {
    /// The files, the oldest history first.
    package let places: [DataPlace]
    private let backup: BackupFolder?

    /// Takes the files of one server.
    package init(_ place: DataPlace) {
        places = [place]
        backup = nil
    }

    /// Takes all parts of a backup; nil if there is none at this path.
    package init?(backup path: String, in fileSystem: any FileSystem) throws {
        let backup = try BackupFolder(path, in: fileSystem)
        guard !backup.parts.isEmpty else { return nil }
        self.backup = backup
        places = backup.parts.map(\.place)
    }

    /// Calls `read` for each part, with what is missing between it and the one before.
    ///
    /// Parts that begin after the period are left out, and so are gaps before them. Damage in a
    /// part does not hide the next ones. The error comes at the end.
    private func forEach(
        within period: Period, _ read: (DataPlace, BackupFolder.Gap?) throws -> Void
    ) throws {
        var damage: StorageError?
        for (index, place) in places.enumerated() {
            var gap: BackupFolder.Gap?
            if index > 0, let parts = backup?.parts {
                let since = parts[index].since
                if let since, period.isBefore(since.zxid, since.time) { continue }
                gap = try backup?.gap(between: parts[index - 1], parts[index])
                if let found = gap, period.isAfter(found.begin, found.begun ?? .max) { gap = nil }
            }
            do { try read(place, gap) } catch let error as StorageError {
                guard error.code == .damaged else { throw error }
                damage = damage ?? error
            }
        }
        if let damage { throw damage }
    }

    /// Calls `take` for each transaction that concerns `path` or a znode below it, and `note` for each
    /// warning.
    package func readTransactions(
        concerning path: Path?, within period: Period, note: (String) -> Void,
        take: (Transaction) -> Void
    ) throws {
        try forEach(within: period) { place, gap in
            if let text = gap?.note { note(text) }
            try LogListing(place, from: period.from, to: period.to).read(
                where: { _ in true }, note: note
            ) { transaction in
                if period.isAfter(transaction.header.zxid, transaction.header.time) { return }
                if let path, !transaction.body.concerns(path) { return }
                take(transaction)
            }
        }
    }

    /// One line of the history of a znode.
    package enum HistoryEntry {
        /// The znode before the first logs.
        case beforeLogs(SnapshotZnode)
        /// The znode after a gap between two parts of a backup; nil if it is gone.
        case afterGap(SnapshotZnode?)
        case event(ZnodeHistory.Event)
    }

    /// Calls `take` for each entry of the history of a znode, and `note` for each warning.
    ///
    /// - Returns: Whether the files tell anything of the znode.
    package func readHistory(
        of path: Path, within period: Period, note: (String) -> Void, take: (HistoryEntry) -> Void
    ) throws -> Bool {
        var isKnown = false
        var damage: StorageError?
        try forEach(within: period) { place, gap in
            var history = ZnodeHistory(of: path)
            // The logs can tell what has happened although the first snapshot is damaged.
            var former: SnapshotZnode?
            var isUnknown = place.snapshots.isEmpty
            do {
                if period.from == nil { former = try place.znodeBeforeLogs(path) }
            } catch let error as StorageError {
                guard error.code == .damaged else { throw error }
                (damage, isUnknown) = (damage ?? error, true)
            }
            if case .ephemeral(let owner)? = former.map({ OwnerKind($0.stat.ephemeralOwner) }) {
                history.assumeOwner(owner)
            }
            if let text = gap?.note {
                note(text)
                if period.from == nil, former != nil || isKnown && !isUnknown {
                    take(.afterGap(former))
                }
            } else if gap == nil, let former {
                take(.beforeLogs(former))
            }
            isKnown = isKnown || former != nil
            try LogListing(place, from: period.from, to: period.to).read(
                where: { history.concerns($0) }, note: note
            ) { transaction in
                history.take(transaction)
                for event in history.takeEvents()
                where !period.isAfter(event.header.zxid, event.header.time) {
                    take(.event(event))
                    isKnown = true
                }
            }
        }
        if let damage { throw damage }
        return isKnown
    }
}

extension DataPlace {
    /// Returns the znode as the oldest snapshot has it, if it is older than the logs.
    fileprivate func znodeBeforeLogs(_ path: Path) throws -> SnapshotZnode? {
        guard let file = snapshots.first else { return nil }
        var found: SnapshotZnode?
        var listing = SnapshotListing { bytes in
            path.isEqual(to: bytes)
        } show: { znode in
            found = znode
        }
        _ = try SnapshotFileReader.read(file, in: fileSystem, into: &listing)
        let first = logs.first?.zxid ?? .none
        return found.flatMap { first == .none || $0.stat.czxid < first ? $0 : nil }
    }
}

extension BackupFolder.Gap {
    /// What the user must know before the next part; nil if nothing is missing.
    fileprivate var note: String? {
        if begin < end {
            return
                "The next part begins with \(begin): the ensemble went back to an earlier moment. "
                + "What is listed after that moment so far is no longer in its data"
        }
        return begin == end ? nil : "The backup has \(text)"
    }
}
