package import AviaryRecords
package import Storage

/// Chooses the files of a backup that no wanted moment needs any more.
///
/// The newest snapshot from before the limit stays, and everything after it.
package enum KeepRule {
    /// The files of one part of the history.
    package struct Part {
        /// The data directory.
        package var path: String
        /// The snapshots, the oldest first, each with the time when it was complete.
        package var snapshots: [(file: DataFile, time: Int64)]
        /// The logs, the oldest first.
        package var logs: [DataFile]
        /// The newest snapshot that was read back and is sound; a later one proves nothing yet.
        package var checked: Zxid

        package init(
            path: String, snapshots: [(file: DataFile, time: Int64)], logs: [DataFile],
            checked: Zxid
        ) {
            self.path = path
            self.snapshots = snapshots
            self.logs = logs
            self.checked = checked
        }
    }

    /// Where another reader of the backup goes on.
    package struct Position: Equatable, Sendable {
        /// The data directory of the part.
        package var part: String
        /// The last transaction that was read.
        package var zxid: Zxid

        package init(part: String, zxid: Zxid) {
            self.part = part
            self.zxid = zxid
        }
    }

    /// The snapshot with which the kept history begins.
    private struct Base: Equatable {
        /// The place of its part.
        var index: Int
        var zxid: Zxid
    }

    /// How much longer files stay for another reader that is late, in milliseconds.
    ///
    /// A disk must have room for the writes of a day anyway.
    package static let patience: Int64 = 86_400_000

    /// Returns the files and directories to delete, in an order that never leaves a snapshot without
    /// its log.
    ///
    /// `parts` begin with the oldest. `needed` is where another reader goes on, if there is one.
    /// It becomes nil if that reader is so late that it loses what it has not read. On a full disk, no
    /// file waits for it.
    package static func outdated(
        _ parts: [Part], before limit: Int64, needed: inout Position?,
        isDiskFull: Bool = false
    ) -> [String] {
        var base = base(of: parts, before: limit, needed)
        if needed != nil {
            let latest = isDiskFull ? limit : limit - patience
            let overdue = KeepRule.base(of: parts, before: latest, nil)
            // An earlier limit chooses a later snapshot only if the reader holds files back.
            if let overdue, (overdue.index, overdue.zxid) > (base?.index ?? -1, base?.zxid ?? .none)
            {
                (base, needed) = (overdue, nil)
            }
        }
        guard let base else { return [] }
        let part = parts[base.index]
        let snapshots = part.snapshots.filter { $0.file.zxid < base.zxid }
        // A log is named after its first transaction, so the one before may hold the next one.
        let firstKept = part.logs.lastIndex { $0.zxid <= base.zxid } ?? 0
        return parts[..<base.index].map(\.path) + snapshots.map(\.file.path)
            + part.logs[..<firstKept].map(\.path)
    }

    private static func base(
        of parts: [Part], before limit: Int64, _ needed: Position?
    ) -> Base? {
        let unread = needed.flatMap { needed in parts.firstIndex { $0.path == needed.part } }
        for index in parts.indices.reversed() where index <= unread ?? index {
            var newest = parts[index].checked
            if let needed, index == unread { newest = min(newest, needed.zxid) }
            let found = parts[index].snapshots.last { $0.time <= limit && $0.file.zxid <= newest }
            if let found { return Base(index: index, zxid: found.file.zxid) }
        }
        return nil
    }
}
