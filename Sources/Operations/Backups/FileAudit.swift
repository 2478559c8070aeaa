package import AviaryRecords
package import DataHistory
package import Storage

/// Reads finished files of a backup once, to find damage while the ensemble can still replace them.
package struct FileAudit: Sendable {
    /// What a file turned out to be.
    package enum Outcome: Equatable, Sendable {
        case sound(DataFile)
        case damaged(DataFile, StorageError)
    }

    /// The newest snapshot that is sound, together with the log that completes it.
    package private(set) var snapshot = Zxid.none
    /// The newest snapshot and the newest log that were read.
    private var lastSnapshot = Zxid.none
    private var log = Zxid.none

    /// Continues after the files that an earlier audit has read, according to its text.
    package init(_ text: String?) {
        let words = (text ?? "").split { $0 == " " || $0.isNewline }.map { Moment(String($0)) }
        guard (2...3).contains(words.count), case .zxid(let last)? = words[0],
            case .zxid(let log)? = words[1]
        else { return }
        (snapshot, lastSnapshot, self.log) = (last, last, log)
        if words.count == 3, case .zxid(let sound)? = words[2] { snapshot = sound }
    }

    /// The progress, to continue after the end of the program.
    package var text: String {
        // Earlier releases know two words, and read all files again if there is a third one.
        "\(lastSnapshot) \(log)" + (snapshot == lastSnapshot ? "" : " \(snapshot)") + "\n"
    }

    /// Reads the next finished file; nil if all were read.
    ///
    /// The last log is still being written, unless this part of the history `isOver`.
    package mutating func next(of place: DataPlace, isOver: Bool = false) -> Outcome? {
        let logs = place.logs
        if let index = logs.firstIndex(where: { $0.zxid > log }),
            isOver || index + 1 < logs.count
        {
            log = logs[index].zxid
            let following = logs.dropFirst(index + 1).first
            return check(logs[index], logs) { () throws(StorageError) in
                try FileAudit.read(logs[index], before: following, in: place.fileSystem)
            }
        }
        // The log must reach the end of the snapshot, which can be a moment later on the disk.
        guard let file = place.snapshots.first(where: { $0.zxid > lastSnapshot }) else {
            return nil
        }
        lastSnapshot = file.zxid
        let outcome = check(file, logs) { () throws(StorageError) in
            try FileAudit.read(file, with: logs, in: place.fileSystem)
        }
        if outcome == .sound(file) { snapshot = file.zxid }
        return outcome
    }

    private func check(
        _ file: DataFile, _ logs: [DataFile], _ read: () throws(StorageError) -> Void
    ) -> Outcome? {
        do throws(StorageError) {
            try read()
            return .sound(file)
        } catch {
            // A file that was deleted meanwhile is not damaged, nor is one that this user cannot read.
            guard [.damaged, .inputOutput].contains(error.code) else { return nil }
            // A snapshot is read with the log after it, and only one of them is damaged.
            return .damaged(logs.first { $0.path == error.path } ?? file, error)
        }
    }

    /// Reads a log to its end; the next one shows whether anything is missing.
    private static func read(
        _ log: DataFile, before next: DataFile?, in fileSystem: any FileSystem
    ) throws(StorageError) {
        var scan = try LogScan([log] + (next.map { [$0] } ?? []), in: fileSystem)
        var last: Zxid?
        while let (entry, file, offset) = try scan.next() {
            let isNext =
                last.map {
                    entry.zxid == $0.next
                        || entry.zxid.epoch > $0.epoch && entry.zxid.counter <= 1
                } ?? true
            guard isNext else {
                throw StorageError(
                    .damaged, "transactions before \(entry.zxid) are missing", path: file.path,
                    offset: offset)
            }
            if file == next { return }
            last = entry.zxid
        }
    }

    /// Loads a snapshot and the transactions that were applied while it was written, and compares
    /// the digests.
    private static func read(
        _ snapshot: DataFile, with logs: [DataFile], in fileSystem: any FileSystem
    ) throws(StorageError) {
        let (tree, trailer) = try PastTree.load(snapshot, logs, in: fileSystem, keepsData: false) {
            $0.digest?.zxid ?? .zero
        }
        guard let wanted = trailer.digest, wanted.version == TransactionDigest.version else {
            return
        }
        guard tree.lastProcessed == wanted.zxid, tree.digest != wanted.digest else { return }
        throw StorageError(
            .damaged, "does not match its digest at \(wanted.zxid)", path: snapshot.path)
    }
}
