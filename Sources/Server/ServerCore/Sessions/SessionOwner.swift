import AviaryRecords

/// The server through which the leader last heard from a session.
///
/// A write through another server means that the session has moved; the connection of that write is
/// closed.
enum SessionOwner: Hashable {
    /// A connection to the leader itself.
    case local
    /// A connection to this learner, which can keep it through a new link.
    case learner(ServerID)
}
