package import AviaryRecords

/// A recipe with one result, as the steps that lead to it.
///
/// `ProcedureMachine` performs the steps.
package protocol Procedure: Sendable {
    /// The result.
    associatedtype Outcome: Sendable

    /// Returns the next step after a reply; nil stands for the beginning.
    ///
    /// After `failed` the server has not performed the request.
    mutating func next(_ reply: RecipeReply?, session: SessionID) -> ProcedureStep<Outcome>

    /// The requests that undo what a procedure has begun, if the caller gives up.
    var undoing: [RecipeRequest] { get }
}

extension Procedure {
    package var undoing: [RecipeRequest] { [] }
}

/// A step of a procedure.
package enum ProcedureStep<Outcome: Sendable>: Sendable {
    /// Send a request that may be repeated if its reply is lost.
    case ask(RecipeRequest)
    /// Wait until one of the watches that the procedure has set fires, and go on with nil.
    case wait
    /// Perform all changes exactly once.
    case commit([RecipeChange])
    case done(Outcome)
    case fail(ErrorCode, Path)
    /// End without a result, although the ensemble has refused nothing.
    case giveUp(RecipeEnd)
}
