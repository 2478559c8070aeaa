package import AviaryRecords
package import EnsemblePlan
package import Messages

/// Why a change has ended before the ensemble had its desired state.
///
/// ChangeAdvice.swift has the words for the user.
package enum ChangeFailure: Error, Sendable {
    /// The limit that a step has reached.
    package enum Limit: Equatable, Sendable {
        case timeout(seconds: Double)
        /// The step was done this many times, without lasting effect.
        case attempts(Int)
    }

    /// The way in which a server has not come back.
    package enum Cause: Sendable {
        case notUpToDate(Limit)
        case endedAfterStarts(Int)
        case notStarted(LauncherError)
        /// It is up to date, but a new client cannot work there any more.
        case shutsOutClients(String)
    }

    /// The caller has asked to stop.
    case interrupted
    /// The planner finds no safe step.
    case blocked(reason: String, advice: Message, hasBegun: Bool)
    /// The ensemble has a member that the change does not know, and must not remove.
    case stranger(ServerID)
    /// The servers refuse the login before the first step.
    case lockedOut
    /// The leader refuses a step permanently.
    case refused(ChangeStep, ErrorCode)
    /// A server has not come back; the reconciler has tried to roll it back.
    case serverFailed(ServerID, Cause, RollBack?)
    /// Another step does not end.
    case stepLate(ChangeStep, Limit, SessionState)
    /// The runtime could not perform a step, and the desired state stays saved.
    case stepFailed(LauncherError)

    /// What the reconciler knows about its session.
    package enum SessionState: Sendable {
        case open, loginRefused
        /// The servers have a leader, and grant no session.
        case missing
    }
}
