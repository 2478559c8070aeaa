import AviaryRecords
import Configuration
import Tree

// A client that moves to a server which restarts next loses its connection twice. So that server
// refuses it, and the client tries another one.

/// The sessions that this server has refused in the present roll.
struct RollRefusals {
    private var writtenAt: Int64 = 0
    private var sessions: Set<SessionID> = []

    /// Returns whether to refuse a session; times are milliseconds since 1970.
    ///
    /// A client may know no other server, and sleeps for up to two seconds after a refusal. So it is
    /// refused only once in a roll, only early in its timeout, and never with a short one.
    mutating func refuses(_ session: SessionID, timeout: Int32, writtenAt: Int64, now: Int64)
        -> Bool
    {
        guard timeout >= 10_000, (now &- writtenAt).magnitude < min(timeout / 4, 5000) else {
            return false
        }
        // A roll writes a note for each restart.
        if (writtenAt &- self.writtenAt).magnitude > 60_000 { sessions = [] }
        self.writtenAt = writtenAt
        return sessions.insert(session).inserted
    }
}

extension Replica {
    /// Returns whether a session should look for a server that has restarted already.
    func refusesDuringRoll(_ session: SessionID) -> Bool {
        guard settings.keepsConnections, let note = tree.find(RollNote.path),
            let timeout = sessions.timeouts[session],
            RollNote.names(settings.server, in: tree.data(of: note) ?? [])
        else { return false }
        return rollRefusals.refuses(
            session, timeout: timeout, writtenAt: tree.stat(of: note).mtime,
            now: now.wallMilliseconds)
    }
}
