public import AviaryRecords

/// The reason why a request or a session failed.
///
/// A write without an answer may have been performed. `mayHaveBeenPerformed` says so. Before such a
/// write is repeated, a read can show whether that is necessary:
///
/// ```swift
/// do {
///     try await client.create("/a", data: "x")
/// } catch let error where error.mayHaveBeenPerformed {
///     let isThere = try await client.exists("/a") != nil
///     print(isThere)
/// }
/// ```
public struct ZooKeeperError: Error, Equatable, Sendable {
    /// The error code of the ZooKeeper protocol.
    public var code: ErrorCode
    /// A description of the failure; without a more precise one, the text of the code.
    public var message: String
    /// The path of the failed request, as the caller wrote it; nil for requests without a path.
    public var path: Path?
    /// The index of the operation that failed in a `ZooKeeperClient.multi(_:)` request; otherwise
    /// nil.
    public var operation: Int?
    /// Whether the server may have performed the request.
    ///
    /// This is true if the request was sent, and its answer did not arrive or could not be read.
    /// Otherwise the request has changed nothing.
    public var mayHaveBeenPerformed: Bool
    /// Why no server could be reached, or why a login with Kerberos failed, if that is the reason.
    public var cause: String?

    /// Creates an error; without a message, the error uses the text of its code.
    public init(
        _ code: ErrorCode, _ message: String? = nil, path: Path? = nil, operation: Int? = nil,
        mayHaveBeenPerformed: Bool = false, cause: String? = nil
    ) {
        self.code = code
        self.message = message ?? code.text
        self.path = path
        self.operation = operation
        self.mayHaveBeenPerformed = mayHaveBeenPerformed
        self.cause = cause
    }
}

extension ZooKeeperError: CustomStringConvertible {
    /// The message, followed by the path and the cause if there are any.
    public var description: String {
        let place = path.map { ": \($0)" } ?? ""
        return message + place + (cause.map { " (\($0))" } ?? "")
    }
}

extension ErrorCode {
    /// The task of the caller was cancelled.
    ///
    /// Only the client itself uses this code.
    public static let cancelled = ErrorCode(rawValue: 1)
    /// The program has closed the client.
    ///
    /// Only the client itself uses this code.
    public static let closed = ErrorCode(rawValue: 2)

    /// The name of the code as other ZooKeeper clients print it.
    public var text: String {
        switch self {
        case .ok: "ok"
        case .cancelled: "Cancelled"
        case .closed: "Closed"
        case .runtimeInconsistency: "RuntimeInconsistency"
        case .connectionLoss: "ConnectionLoss"
        case .marshallingError: "MarshallingError"
        case .unimplemented: "Unimplemented"
        case .operationTimeout: "OperationTimeout"
        case .badArguments: "BadArguments"
        case .unknownSession: "Unknown session"
        case .newConfigNoQuorum: Self.noQuorumText
        case .reconfigInProgress:
            "Another reconfiguration is in progress -- concurrent reconfigs not supported (yet)"
        case .noNode: "NoNode"
        case .noAuth: "NoAuth"
        case .badVersion: "BadVersion"
        case .noChildrenForEphemerals: "NoChildrenForEphemerals"
        case .nodeExists: "NodeExists"
        case .notEmpty: "Directory not empty"
        case .sessionExpired: "Session expired"
        case .invalidACL: "InvalidACL"
        case .authFailed: "AuthFailed"
        case .sessionMoved: "Session moved"
        case .notReadOnly: "Not a read-only call"
        case .ephemeralOnLocalSession: "Ephemeral node on local session"
        case .noWatcher: "No such watcher"
        case .reconfigDisabled: "Reconfig is disabled"
        case .sessionClosedRequireAuth: "Session closed because client failed to authenticate"
        case .quotaExceeded: "Quota has exceeded"
        case .throttledOp: "Op throttled due to high load"
        default: "Unknown error \(rawValue)"
        }
    }

    private static let noQuorumText =
        "No quorum of new config is connected and up-to-date with the leader of last commmitted "
        + "config - try invoking reconfiguration after new servers are connected and synced"
}
