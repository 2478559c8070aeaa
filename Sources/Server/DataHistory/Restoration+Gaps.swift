// Checks that no log is missing between the snapshot of a restoration and its moment.

internal import AviaryJute
internal import AviaryRecords
internal import ServerCore
internal import Storage

extension Restoration {
    /// Throws if the log has a gap between the snapshot and the moment.
    func checkLog() throws {
        guard snapshot.zxid < target else { return }
        var loader: DatabaseLoader?
        // The tree costs time and memory, so it is loaded only if the zxids leave a doubt.
        guard try checkLog(&loader).needsDigest else { return }
        loader =
            try beginsEmpty
            ? PastTree.emptyLoader() : PastTree.loader(snapshot, in: place.fileSystem).loader
        _ = try checkLog(&loader)
    }

    /// Reads the log up to the moment; with a loader, it also compares the digests.
    private func checkLog(_ loader: inout DatabaseLoader?) throws(StorageError) -> HistoryCheck {
        var check = HistoryCheck(after: snapshot.zxid, known: place.known)
        var scan = try LogScan(place.logs, from: snapshot.zxid.next, in: place.fileSystem)
        // What follows the moment can be damaged.
        while check.last < target, let (entry, file, _) = try scan.next(), entry.zxid <= target {
            _ = check.received(entry.zxid, beginsLog: entry.zxid == file.zxid)
            guard loader != nil, let transaction = try? Transaction(decoding: entry.bytes) else {
                continue
            }
            loader?.replay(transaction, entry: entry)
            if let isEqual = loader?.hasDigest(of: transaction) { check.compared(isEqual: isEqual) }
        }
        guard let gap = check.gaps.first else { return check }
        throw StorageError(
            .damaged, "nothing is there between \(gap.after) and \(gap.before)",
            path: place.logs.last { $0.zxid <= gap.before }?.path ?? place.name,
            advice: "a log is missing. What lies before it can be restored: --to \(gap.after)")
    }
}
