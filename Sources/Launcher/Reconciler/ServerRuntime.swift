package import AviaryRecords
package import EnsemblePlan
package import Messages

/// What starts and stops the servers of one ensemble.
///
/// It names servers only by their ids, and assumes no process id and no file system. To add a runtime,
/// add a case to `RuntimeKind`. If its servers have files and processes on a host, implement
/// `ServerHost`, and `HostedRuntime` does the rest. Otherwise implement this protocol.
package protocol ServerRuntime: AnyObject {
    /// Observes all servers, and changes nothing.
    func observe(committed: Membership?) async -> EnsembleView

    /// Returns the goal in the form that the observed servers allow.
    func adapted(_ goal: ChangeGoal, to view: EnsembleView) -> ChangeGoal

    /// Returns why the desired hosts, ports or folders would not work; asked before each step that
    /// changes the ensemble.
    func obstacle(_ view: EnsembleView) async -> ChangePlan.Obstacle?

    /// Opens a new session at the client address of each server, and uses it; empty if it cannot.
    func tryClients(at ids: [ServerID], _ view: EnsembleView) async -> [ServerID: ClientAccess]

    /// Returns the servers that already run with settings which only the open change has.
    func serversWithNewSettings(_ view: EnsembleView) -> Set<ServerID>

    /// Whether a change may go on without a member that was down before, and does not come back.
    var mayLeaveBehind: Bool { get }

    /// Starts a server with its desired settings; with `joining`, as an observer of these members.
    func start(_ id: ServerID, joining: Membership?, _ view: EnsembleView) async throws
        -> StepOutcome

    /// Stops a server that has left the ensemble.
    func stop(_ id: ServerID, _ view: EnsembleView) async throws -> StepOutcome

    /// Restarts a member with its desired settings and binary.
    func restart(_ id: ServerID, _ view: EnsembleView) async throws -> StepOutcome

    /// Gives a running member its desired settings.
    func reload(_ id: ServerID) async throws -> StepOutcome
    /// Puts away what a stopped former member has left. It never deletes data.
    func retire(_ id: ServerID, _ view: EnsembleView) async throws -> StepOutcome

    /// Restarts a server that does not come back, with the settings and the binary that it had before.
    ///
    /// - Returns: Nil if the runtime cannot do that, or if the settings cannot be the reason.
    func rollBack(_ id: ServerID) async -> RollBack?

    /// Makes the first of the goal's later rounds the present one, because all servers are up to date.
    ///
    /// - Returns: False if the next pass must ask again.
    func beginNextRound() async throws -> Bool
}

extension ServerRuntime {
    package func obstacle(_ view: EnsembleView) -> ChangePlan.Obstacle? { nil }

    package func tryClients(at ids: [ServerID], _ view: EnsembleView) -> [ServerID: ClientAccess] {
        [:]
    }

    package func serversWithNewSettings(_ view: EnsembleView) -> Set<ServerID> { [] }

    package var mayLeaveBehind: Bool { false }

    /// A runtime whose servers cannot reload is never asked.
    package func reload(_ id: ServerID) -> StepOutcome { .waiting }

    /// A runtime that adds no later rounds to its goal is never asked.
    package func beginNextRound() -> Bool { false }
}

/// What a runtime has done about a step.
package enum StepOutcome: Sendable {
    case done
    /// Another party does it, or it is not possible yet. The next pass asks again.
    case waiting
    /// The server was stopped for a restart, and could not be started.
    case notStarted(LauncherError)
}

/// The result of giving a server its old settings back.
package struct RollBack: Sendable {
    package enum Result: Sendable {
        /// The old settings and binary are the same as the new ones.
        case unchanged
        case restored
        case failed(LauncherError)
    }

    /// How the server ended with the new settings, and what it logged.
    package var account: Message
    package var result: Result

    package init(account: Message, result: Result) {
        self.account = account
        self.result = result
    }
}
