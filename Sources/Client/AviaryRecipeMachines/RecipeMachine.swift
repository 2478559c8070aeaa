package import AviaryRecords

/// A recipe: it decides what to ask the ensemble, and what its caller learns.
///
/// A machine has no I/O, clock or random source. `RecipeHost` runs it: over a client in a program,
/// and over a simulated connection in the simulator.
package protocol RecipeMachine: Sendable {
    /// What a request is for.
    ///
    /// The machine recognizes the reply by it.
    associatedtype Purpose: Hashable, Sendable
    /// What the caller can ask of the running recipe.
    associatedtype Command: Sendable
    /// What the caller learns from the recipe.
    associatedtype Report: Sendable

    /// The time at which the machine must get `.deadline`; nil if it waits for nothing.
    var nextDeadline: Int64? { get }

    /// Handles an event, and adds what follows from it to `context`.
    mutating func handle(
        _ event: RecipeEvent<Purpose, Command>, _ context: inout RecipeContext<Purpose, Report>)
}

/// What happens to a recipe.
package enum RecipeEvent<Purpose: Hashable & Sendable, Command: Sendable>: Sendable {
    case started
    /// The reply to a request, with the time at which the request was sent.
    case replied(Purpose, RecipeReply, sentAt: Int64)
    /// The watch of a request has fired, after its reply.
    case fired(Purpose)
    case commanded(Command)
    case deadline
    /// The session has ended.
    ///
    /// No further event follows.
    case sessionEnded(SessionEnd)
}

/// Why a session has ended.
@nonexhaustive
public enum SessionEnd: Equatable, Sendable {
    /// The ensemble has expired the session.
    case expired
    /// The client has closed the session.
    case closed
    /// A server rejected a credential.
    case authFailed
}

/// When the host sends a request again.
enum Repetition {
    case never
    /// After the loss of the connection.
    case afterLoss
    /// Also after the reply `throttledOp`.
    case afterLossAndOverload

    /// The pause after a refusal for overload, in milliseconds.
    static let overloadPause: Int64 = 100
}

/// What a machine knows while it handles an event, and what it wants to happen.
package struct RecipeContext<Purpose: Hashable & Sendable, Report: Sendable> {
    /// The time in milliseconds, by a clock that also counts while the machine sleeps.
    package let now: Int64
    /// The timeout of the session in milliseconds.
    package let sessionTimeout: Int64
    /// The id of the session; `.none` before a server has granted one.
    package let session: SessionID
    private(set) var asked: [(Purpose, RecipeRequest, Repetition)] = []
    private(set) var reports: [Report] = []
    private(set) var isFinished = false

    /// Creates the context of one event.
    package init(now: Int64, sessionTimeout: Int64, session: SessionID) {
        self.now = now
        self.sessionTimeout = sessionTimeout
        self.session = session
    }

    /// Sends a request.
    ///
    /// If the connection is lost before the reply comes, a repeatable request is sent again. Reads
    /// always are.
    package mutating func ask(
        _ request: RecipeRequest, for purpose: Purpose, isRepeatable: Bool = false
    ) {
        asked.append((purpose, request, isRepeatable || request.isRead ? .afterLoss : .never))
    }

    /// Sends a repeatable request that the recipe cannot do without, such as one that cleans up.
    ///
    /// If the client or the server is overloaded and refuses it, the host sends it again after each
    /// pause, until the recipe or the session ends. Later requests can overtake it.
    package mutating func insist(on request: RecipeRequest, for purpose: Purpose) {
        asked.append((purpose, request, .afterLossAndOverload))
    }

    /// Tells the caller.
    package mutating func report(_ report: Report) { reports.append(report) }

    /// Ends the recipe.
    package mutating func finish() { isFinished = true }
}
