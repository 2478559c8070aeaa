// Which ensemble a backup belongs to, and how it is.

package import AviaryRecords
internal import Storage

extension BackupStatus {
    /// A backup that is further behind does not fulfil its promise, in milliseconds.
    package static let behindMax: Int64 = 10_000

    /// Returns whether the folder is the backup of an ensemble with one of these members.
    package static func isBackup(_ folder: String, of members: Membership) -> Bool {
        let path = BackupParts(path: folder).observer + "/members"
        guard let bytes = try? AtomicFile.read(path, in: POSIXFileSystem()) else { return false }
        let known = String(decoding: bytes, as: UTF8.self).split(separator: "\n").map(address)
        return members.lines.contains { known.contains(address($0[...])) }
    }

    /// Returns the place of a member for other servers, which no two ensembles share.
    private static func address(_ line: Substring) -> Substring {
        (line.firstIndex(of: "=").map { line[line.index(after: $0)...] } ?? line)
            .prefix { $0 != ";" }
    }

    /// Why the backup lacks more than the last seconds; nil if it does not.
    package func lack(at now: Int64) -> String? {
        guard let behind = behind(at: now) else { return problem ?? "it has nothing yet" }
        guard behind > BackupStatus.behindMax else { return nil }
        return problem ?? "it ends \(behind / 1000) s ago"
    }
}
