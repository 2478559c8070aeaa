import Quorum

/// The server through which the leader last heard from a session.
///
/// A write through another server means that the session has moved; the connection of that write is
/// closed.
enum SessionOwner: Hashable {
    /// A connection to the leader itself.
    case local
    /// A connection to the learner on this link.
    case learner(LinkID)
}
