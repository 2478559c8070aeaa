import AviaryJute
package import AviaryRecords
import Quorum
import Storage
import Tree

// A snapshot that an administrator downloads shows the database at one moment, because no log goes
// with it. The server makes it in slices, and serves its clients and the other servers between them.

/// A whole snapshot.
package struct SnapshotAnswer: Sendable {
    /// The last transaction in the snapshot.
    package let zxid: Zxid
    /// Whether the server also writes it to its own disk.
    package fileprivate(set) var isSaved = false
    fileprivate let trailer: SnapshotTrailer
    fileprivate var slices: [[UInt8]]

    /// The content of the file.
    ///
    /// Making it takes long, so the server's own thread should not do that.
    package var bytes: [UInt8] { SnapshotImage.make(slices: slices, trailer: trailer) }
}

/// The refusal to take a snapshot.
package struct SnapshotRefusal: Error {
    /// The answer for the client.
    package let answer: AdminAnswer
}

/// A snapshot for an administrator that is not complete yet.
package final class SnapshotDownload {
    fileprivate let tree: FrozenTree
    fileprivate var answer: SnapshotAnswer
    fileprivate let startedAt: Int64

    fileprivate init(_ tree: FrozenTree, _ answer: SnapshotAnswer, startedAt: Int64) {
        self.startedAt = startedAt
        self.tree = tree
        self.answer = answer
    }
}

extension Replica {
    /// The largest snapshot that may go over HTTP, because several copies of it are in memory.
    package var imageSizeMax: Int {
        settings.limitsTree ? (settings.memory.spare(beside: tree.memorySize) ?? .max) / 4 : .max
    }

    /// Begins a snapshot of this moment.
    package func beginDownload(for caller: [Identity] = [], _ now: Moment) throws(SnapshotRefusal)
        -> SnapshotDownload
    {
        self.now = now
        guard hasService, !isReadOnly else { throw SnapshotRefusal(answer: .notServing) }
        guard database.snapshotSize <= imageSizeMax else {
            throw SnapshotRefusal(
                answer: AdminAnswer(
                    error:
                        "this server has too little memory left for a download: use 'aviary backup', or raise its memory limit",
                    status: 503))
        }
        var header = JuteWriter(capacity: 1024)
        header.writeSnapshotSessions(sessions.sorted)
        // A snapshot in the background is older than this one, and no other begins before its end.
        abandonSnapshot()
        disk.rollLog()
        log(.info, "Snapshotting: \(lastZxid) for \(administrator(caller))")
        let answer = SnapshotAnswer(
            zxid: lastZxid, trailer: database.snapshotTrailer, slices: [header.copyBytes()])
        return SnapshotDownload(FrozenTree(tree), answer, startedAt: now.monotonicMilliseconds)
    }

    /// Makes the next slice of a snapshot; returns the snapshot after the last one, else nil.
    ///
    /// The complete snapshot also goes to the disk. The answer does not wait for that, so an
    /// administrator can save the data of a server whose disk is full.
    package func advance(
        _ download: SnapshotDownload, sliceBytes: Int = Replica.sliceBytes, _ now: Moment
    ) throws(SnapshotRefusal) -> SnapshotAnswer? {
        self.now = now
        var slice = JuteWriter(capacity: 16 << 10)
        let progress = download.tree.next(limitBytes: sliceBytes, into: &slice)
        guard progress != .abandoned else {
            throw SnapshotRefusal(
                answer: AdminAnswer(
                    error: "the server has replaced its data during the snapshot: try again",
                    status: 503))
        }
        if progress == .complete { slice.writeSnapshotEnd() }
        download.answer.slices.append(slice.copyBytes())
        guard progress == .complete else { return nil }
        metrics.record(.snapshottime, now.monotonicMilliseconds - download.startedAt)
        download.answer.isSaved = save(download.answer)
        return download.answer
    }

    /// Queues the snapshot for the disk if that is safe, and returns whether it has done so.
    private func save(_ answer: SnapshotAnswer) -> Bool {
        // Without a leader the server may be about to truncate its files. And the log before a newer
        // snapshot may be gone.
        guard hasService, !isReadOnly, answer.zxid >= database.newestSnapshot?.zxid ?? .zero else {
            return false
        }
        abandonSnapshot()
        disk.beginSnapshot(answer.zxid, answer.slices, marks: peer?.marks.bytes)
        disk.finishSnapshot(answer.trailer)
        database.saved(answer.zxid, now)
        return true
    }
}
