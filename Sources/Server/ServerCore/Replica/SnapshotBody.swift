import AviaryJute
import AviaryRecords
import Tree

/// The body of a snapshot in slices, for a tree that does not change meanwhile.
package final class SnapshotBody: Sequence, IteratorProtocol {
    private var cursor: SnapshotCursor?
    private var output = JuteWriter(capacity: 16 << 10)

    init(_ tree: DataTree, sessions: [(id: SessionID, timeout: Int32)]) {
        cursor = tree.startSnapshot()
        output.writeSnapshotSessions(sessions)
        cursor?.writeACLTable(to: &output)
    }

    /// Returns the next slice; nil after the last one.
    package func next() -> [UInt8]? {
        guard let progress = cursor?.next(limitBytes: Replica.sliceBytes, into: &output) else {
            return nil
        }
        if progress != .more {
            output.writeSnapshotEnd()
            cursor = nil
        }
        defer { output.removeAll() }
        return output.copyBytes()
    }
}
