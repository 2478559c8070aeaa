package import AviaryRecords
package import Storage
import Tree

// The state that tests and tools use to compare servers.

extension Replica {
    /// The current role of the server.
    package var currentRole: ReplicaRole { role }
    /// The last applied transaction.
    package var applied: Zxid { lastZxid }
    /// The digest of the whole tree after the last applied transaction.
    package var treeDigest: UInt64 { tree.digest }
    /// Returns whether the tree has ephemeral znodes of a session.
    package func hasEphemerals(of session: SessionID) -> Bool { tree.hasEphemerals(of: session) }
    /// The database in memory, in the form of a snapshot.
    ///
    /// Before a server is up to date with a leader, this can contain more than the committed data.
    package var databaseImage: (zxid: Zxid, body: [UInt8], trailer: SnapshotTrailer) {
        (lastZxid, tree.snapshotBody(sessions: sessions.sorted), database.snapshotTrailer)
    }
}
