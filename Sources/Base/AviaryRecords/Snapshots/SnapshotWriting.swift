public import AviaryJute

// Writes the body of a snapshot: sessions, ACL table, each znode after its parent, end mark. Only the
// order matters; each call may use another writer, or the same one after emptying it.

extension JuteWriter {
    /// Writes the sessions, the first part of the body.
    public mutating func writeSnapshotSessions(_ sessions: [(id: SessionID, timeout: Int32)]) {
        writeInt32(Int32(sessions.count))
        for session in sessions {
            writeInt64(session.id.rawValue)
            writeInt32(session.timeout)
        }
    }

    /// Writes the ACL table, after the sessions.
    public mutating func writeSnapshotACLTable(_ table: [(index: Int64, list: [ACL])]) {
        writeInt32(Int32(table.count))
        for entry in table {
            writeInt64(entry.index)
            ACL.writeList(entry.list, to: &self)
        }
    }

    /// Writes the end mark of the body.
    public mutating func writeSnapshotEnd() {
        writeBuffer(Path.root.bytes)
    }

    /// Writes the signature after the body, which shows the learner that the stream is complete.
    public mutating func writeSnapshotSignature() {
        writeBuffer(SnapshotItem.signature)
    }
}
