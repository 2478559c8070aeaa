// The folder of a backup. Its parts are data directories, each with a history without a gap:
//
//     history-1/version-2/   snapshots and logs, as a server writes them
//     history-1/since        the first moment that the part holds
//     history-1/until        the last one, if another part follows
//     history-1/ensemble     the ensemble that its leader has named, if observer/ensemble names none
//     history-1/clients/3/   what server 3 has recorded of its clients
//     history-2/…            begins where the first part does not continue
//     observer/ensemble      the identity of the ensemble, if it has one

internal import AviaryJute
package import AviaryRecords
package import Storage

/// The parts of a backup, the oldest first.
package struct BackupFolder {
    /// A history without a gap.
    package struct Part {
        /// The number in the name of its directory.
        package let number: Int
        /// The data directory.
        package let path: String
        /// The first moment that it holds; nil if unknown.
        package let since: Beginning?
        /// Up to when it has everything, in milliseconds since 1970; nil if unknown.
        ///
        /// That can be long after the last transaction.
        package let until: Int64?
        /// The logs and snapshots.
        package let place: DataPlace
    }

    /// The first moment of a part.
    package struct Beginning: Equatable, Sendable {
        /// Milliseconds since 1970 by the clock of the backup.
        package var time: Int64
        /// The last transaction at that time.
        ///
        /// The first snapshot may have an earlier name: a leader that runs Apache ZooKeeper changes
        /// its tree while it sends it.
        package var zxid: Zxid

        package init(time: Int64, zxid: Zxid) {
            self.time = time
            self.zxid = zxid
        }

        /// The content of its file.
        package var text: String { "\(HistoryText.time(time)) \(zxid)\n" }

        init?(_ text: String) {
            let words = text.split { $0 == " " || $0.isNewline }.map { Moment(String($0)) }
            guard words.count == 2, case .time(let time)? = words[0],
                case .zxid(let zxid)? = words[1]
            else { return nil }
            self.init(time: time, zxid: zxid)
        }
    }

    /// The time between two parts, of which nothing is recorded.
    package struct Gap: Equatable, Sendable {
        /// The last transaction before it.
        package let end: Zxid
        /// Up to when nothing came after it, in milliseconds since 1970; nil if only a snapshot has it.
        package let ended: Int64?
        /// The last transaction when the next part began.
        package let begin: Zxid
        /// Its time by the clock of the backup; nil if unknown.
        package let begun: Int64?
        /// Whether the first part has damage, which can hide transactions.
        package let isDamaged: Bool
    }

    private static let prefix = "history-"

    /// The path of the folder.
    package let path: String
    /// The parts, the oldest first.
    package let parts: [Part]

    /// Reads the folder at a path; it has no parts if it is no backup.
    package init(_ path: String, in fileSystem: any FileSystem) throws(StorageError) {
        self.path = path
        var parts: [Part] = []
        for number in try BackupFolder.numbers(in: path, of: fileSystem) {
            let place = BackupFolder.place(number, in: path)
            parts.append(
                Part(
                    number: number, path: place,
                    since: try BackupFolder.since(place, in: fileSystem),
                    until: try BackupFolder.until(place, in: fileSystem),
                    place: try DataPlace(DataDirectories(data: place), in: fileSystem)))
        }
        self.parts = parts
    }

    /// The newest part that holds anything; nil if there is none.
    package var newest: Part? {
        parts.last { !$0.place.snapshots.isEmpty } ?? parts.last { !$0.place.logs.isEmpty }
    }

    /// The latest epoch that a file is named after.
    package var latestEpoch: Epoch {
        parts.flatMap { $0.place.logs + $0.place.snapshots }.map(\.zxid.epoch).max() ?? .zero
    }

    /// Returns the numbers of the parts, in their order.
    package static func numbers(
        in path: String, of fileSystem: any FileSystem
    ) throws(StorageError) -> [Int] {
        guard try fileSystem.exists(path) else { return [] }
        let names: [String]
        do throws(StorageError) { names = try fileSystem.list(path) } catch {
            // A file is no backup.
            guard error.code == .notFound else { throw error }
            return []
        }
        var numbers: [Int] = []
        for name in names where name.hasPrefix(prefix) {
            // The user may have a folder of such a name.
            guard let number = Int(name.dropFirst(prefix.count)), name == "\(prefix)\(number)",
                try fileSystem.exists("\(path)/\(name)/version-2")
            else { continue }
            numbers.append(number)
        }
        return numbers.sorted()
    }

    /// The file with the identity of the ensemble, relative to the folder.
    package static let ensembleFile = "observer/ensemble"

    /// Reads the identity of the ensemble whose backup is at a path; nil if it is not recorded.
    package static func ensemble(of path: String, in fileSystem: any FileSystem) -> String? {
        let bytes = (try? AtomicFile.read("\(path)/\(ensembleFile)", in: fileSystem)) ?? []
        return String(decoding: bytes, as: UTF8.self).split(separator: "\n").first.map(String.init)
    }

    /// Returns the data directory of a part.
    package static func place(_ number: Int, in path: String) -> String {
        "\(path)/\(prefix)\(number)"
    }

    /// Returns the folder with the records of all servers' clients, which each have one of their own.
    package static func clientsFolder(of part: String) -> String { part + "/clients" }

    /// Returns the file with the beginning of a part.
    package static func sinceFile(of part: String) -> String { part + "/since" }

    /// Reads the beginning of a part; nil if it has none yet.
    package static func since(
        _ part: String, in fileSystem: any FileSystem
    ) throws(StorageError) -> Beginning? {
        let bytes = try AtomicFile.read(sinceFile(of: part), in: fileSystem)
        return bytes.flatMap { Beginning(String(decoding: $0, as: UTF8.self)) }
    }

    private static func untilFile(of part: String) -> String { part + "/until" }

    /// Reads up to when a part has everything; nil if that is not recorded.
    package static func until(
        _ part: String, in fileSystem: any FileSystem
    ) throws(StorageError) -> Int64? {
        let bytes = try AtomicFile.read(untilFile(of: part), in: fileSystem)
        guard let bytes, case .time(let time)? = Moment(String(decoding: bytes, as: UTF8.self))
        else { return nil }
        return time
    }

    /// Records that a part has everything up to a time, and that another part follows.
    package static func end(
        _ part: String, at time: Int64, in fileSystem: any FileSystem
    ) throws(StorageError) {
        // Before its beginning, the part had nothing.
        guard let since = try since(part, in: fileSystem), since.time <= time else { return }
        try AtomicFile.write(
            Array((HistoryText.time(time) + "\n").utf8), to: untilFile(of: part), in: fileSystem)
    }
}

extension BackupFolder {
    /// A transaction, as far as it matters here.
    private struct Mark {
        let zxid: Zxid
        let time: Int64
    }

    /// Returns the files that lead to a moment, and the moment as their part knows it; the end of
    /// the newest part for nil.
    ///
    /// - Throws: an error if the moment is in a gap between two parts.
    package func way(to moment: Moment?) throws(StorageError) -> (place: DataPlace, moment: Moment?)
    {
        let filled = parts.filter { !$0.place.snapshots.isEmpty }
        guard let newest = filled.last else {
            throw StorageError(.notFound, "holds no snapshot yet", path: path)
        }
        guard let moment else { return (newest.place.leading(to: nil), nil) }
        for index in filled.indices.reversed() {
            let part = filled[index]
            let first = try mark(part.place.logs, isFirst: true).mark
            guard begins(part, first, before: moment) else { continue }
            if index + 1 < filled.count,
                let end = try end(of: part, before: moment, filled[index + 1])
            {
                return (part.place.leading(to: .zxid(end)), .zxid(end))
            }
            // Between the beginning and the first transaction nothing has changed.
            if case .time(let time) = moment, let since = part.since, first?.time ?? .max > time {
                return (part.place, .zxid(since.zxid))
            }
            return (part.place.leading(to: moment), moment)
        }
        // The caller finds that the oldest part does not reach back.
        return (filled[0].place, moment)
    }

    private func begins(_ part: Part, _ first: Mark?, before moment: Moment) -> Bool {
        switch moment {
        case .zxid(let zxid):
            (part.since?.zxid ?? part.place.snapshots.first?.zxid ?? .zero) <= zxid
        case .time(let time): (part.since?.time ?? first?.time ?? .max) <= time
        }
    }

    /// Returns the last transaction of a part that another one follows, if the moment is after it and
    /// nothing has changed until then; nil if the part leads to the moment.
    ///
    /// - Throws: an error if the moment is in the gap between the two.
    private func end(
        of part: Part, before moment: Moment, _ next: Part
    ) throws(StorageError) -> Zxid? {
        let gap = try gap(between: part, next)
        let isInside =
            switch moment {
            case .zxid(let zxid): zxid <= gap.end
            case .time(let time): time <= gap.ended ?? .min
            }
        if isInside { return nil }
        if gap.begin == gap.end { return gap.end }
        // The files lead to the damage, and the error names it.
        if gap.isDamaged { return nil }
        throw StorageError(
            .notFound,
            "has \(gap.text). Go to one of these: --to \(gap.end), or --to \(gap.begin)", path: path
        )
    }

    /// Returns what lies between a part and the next one.
    package func gap(between part: Part, _ next: Part) throws(StorageError) -> Gap {
        let (last, isDamaged) = try mark(part.place.logs, isFirst: false)
        let quiet = isDamaged ? nil : part.until
        return Gap(
            end: last?.zxid ?? part.place.snapshots.last?.zxid ?? .zero,
            ended: quiet.map { max($0, last?.time ?? .min) } ?? last?.time,
            begin: next.since?.zxid ?? next.place.snapshots.first?.zxid ?? .zero,
            begun: next.since?.time, isDamaged: isDamaged)
    }

    /// Returns the first or the last transaction in logs that can be read, and whether there was damage
    /// on the way.
    private func mark(
        _ logs: [DataFile], isFirst: Bool
    ) throws(StorageError) -> (mark: Mark?, isDamaged: Bool) {
        guard let fileSystem = parts.first?.place.fileSystem else { return (nil, false) }
        let files = isFirst ? logs : Array(logs.reversed())
        var isDamaged = false
        // The newest file may have no transaction yet.
        for file in files {
            let found = try BackupFolder.mark(file, isFirst: isFirst, in: fileSystem)
            isDamaged = isDamaged || found.isDamaged
            if let mark = found.mark { return (mark, isDamaged) }
        }
        return (nil, isDamaged)
    }

    private static func mark(
        _ log: DataFile, isFirst: Bool, in fileSystem: any FileSystem
    ) throws(StorageError) -> (mark: Mark?, isDamaged: Bool) {
        var found: Mark?
        do throws(StorageError) {
            var scan = try LogScan([log], in: fileSystem)
            while let (entry, _, _) = try scan.next() {
                let bytes = entry.bytes.rawSpan
                var reader = JuteReader(bytes)
                guard let header = try? TransactionHeader(from: &reader) else { continue }
                found = Mark(zxid: entry.zxid, time: header.time)
                if isFirst { return (found, false) }
            }
        } catch {
            // Damage ends a part. What lies before it can still be restored.
            guard error.code == .damaged else { throw error }
            return (found, true)
        }
        return (found, false)
    }
}

extension BackupFolder.Gap {
    /// The gap as a phrase.
    package var text: String {
        func text(_ zxid: Zxid, _ time: Int64?) -> String {
            time.map { "\(zxid) (\(HistoryText.time($0)))" } ?? zxid.description
        }
        return "nothing between \(text(end, ended)) and \(text(begin, begun))"
    }
}

extension DataPlace {
    /// Returns the files without those from long before a moment.
    ///
    /// One more snapshot stays than is needed, in case the newest one is damaged. The times of
    /// files only decide what is left out. If a copy has changed them, more files are read.
    fileprivate func leading(to moment: Moment?) -> DataPlace {
        let early = snapshots.filter { file in
            switch moment {
            case .zxid(let zxid): file.zxid <= zxid
            case .time(let time):
                (FileChange.nanoseconds(file.path) ?? .max) / 1_000_000 < time - 60_000
            case nil: true
            }
        }
        guard let base = early.suffix(2).first else { return self }
        var place = self
        place.snapshots.removeAll { $0.zxid < base.zxid }
        place.logs.removeFirst(logs.lastIndex { $0.zxid <= base.zxid } ?? 0)
        return place
    }
}
