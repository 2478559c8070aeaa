package import AviaryRecords

/// Why a recipe has ended without a result, or before its caller wanted it.
package enum RecipeEnd: Equatable, Sendable {
    /// The time limit has passed, and other clients were the reason.
    case timedOut
    /// The time limit has passed, and the ensemble has not answered.
    case unreachable
    /// The caller has given up.
    case cancelled
    /// The session can no longer be trusted: no server has answered for too long.
    case silence
    /// Another client has deleted the znode.
    case removed
    case session(SessionEnd)
    /// The ensemble refused a request.
    case refused(ErrorCode, Path)
    /// The recipe ended before it knew whether its last change has happened.
    case uncertain
    /// The sequence counter of the recipe's znode is at its end.
    case counterUsedUp
}
