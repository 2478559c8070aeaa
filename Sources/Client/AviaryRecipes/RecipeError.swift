import AviaryClient
public import AviaryRecipeMachines
public import AviaryRecords

/// The reason why a recipe has failed or ended.
public struct RecipeError: Error, Equatable, Sendable {
    /// The kinds of failures.
    @nonexhaustive
    public enum Code: Equatable, Sendable {
        /// Other clients have kept this one waiting for longer than the time limit.
        case timedOut
        /// No server has answered in time.
        case unreachable
        /// The task was cancelled.
        case cancelled
        /// No server has answered for so long that the ensemble may have expired the session.
        case silence
        /// Another client has deleted the znode of this client.
        case removed
        /// The session has ended, and with it everything that it held.
        case sessionEnded(SessionEnd)
        /// The ensemble refused a request.
        case refused(ErrorCode)
        /// The call ended before the client knew whether its change has happened.
        case uncertain
        /// The znode has had two billion children, so the numbers of new ones no longer give an order.
        ///
        /// Delete the znode when no client uses it. The next call creates it again.
        case counterUsedUp
    }

    /// The kind of the failure.
    public var code: Code
    /// A description of the failure.
    public var message: String
    /// The znode that the failure is about.
    public var path: Path

    /// Creates an error with the usual description of its code.
    public init(_ code: Code, _ path: Path) {
        self.code = code
        self.path = path
        self.message =
            switch code {
            case .timedOut: "other clients have not made way within the time limit"
            case .unreachable: "no server has answered in time"
            case .cancelled: "cancelled"
            case .silence: "no server has answered for so long that the session may have expired"
            case .removed: "another client has deleted the znode"
            case .sessionEnded(.expired): "the session has expired"
            case .sessionEnded(.closed): "the client has closed the session"
            case .sessionEnded(.authFailed): "a server has rejected the credentials"
            case .uncertain: "the connection was lost, and the change may have happened"
            case .counterUsedUp:
                "the sequence counter of \(path) is used up, so new children have no order. Delete "
                    + "that znode when it is empty: 'aviary cli delete \(path)'"
            case .refused(let error): "the ensemble refused the request: \(error.text)"
            }
    }

    /// Describes the failure of a single request about `path`.
    init(_ error: ZooKeeperError, _ path: Path) {
        switch error.code {
        case .cancelled: self.init(.cancelled, path)
        case .connectionLoss: self.init(.unreachable, path)
        case .sessionExpired: self.init(.sessionEnded(.expired), path)
        case .authFailed: self.init(.sessionEnded(.authFailed), path)
        case .closed: self.init(.sessionEnded(.closed), path)
        default: self.init(.refused(error.code), error.path ?? path)
        }
    }

    init(ending end: RecipeEnd, _ path: Path) {
        switch end {
        case .timedOut: self.init(.timedOut, path)
        case .unreachable: self.init(.unreachable, path)
        case .cancelled: self.init(.cancelled, path)
        case .uncertain: self.init(.uncertain, path)
        case .counterUsedUp: self.init(.counterUsedUp, path)
        case .silence: self.init(.silence, path)
        case .removed: self.init(.removed, path)
        case .session(let end): self.init(.sessionEnded(end), path)
        case .refused(let code, let place): self.init(.refused(code), place)
        }
    }
}

extension RecipeError: CustomStringConvertible {
    /// The path and the message.
    public var description: String { "\(path): \(message)" }
}
