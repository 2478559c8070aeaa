/// The result of a request, in the header of its reply.
public struct ErrorCode: Error, RawRepresentable, Hashable, Sendable {
    /// The code as 32 bits on the wire; 0 is success.
    public var rawValue: Int32

    /// Makes a result from its code.
    @inlinable
    public init(rawValue: Int32) { self.rawValue = rawValue }

    @usableFromInline
    init(_ rawValue: Int32) { self.rawValue = rawValue }

    /// The request has succeeded.
    public static let ok = ErrorCode(0)
    /// The tree or a quota has no room for the write.
    ///
    /// Some clients crash on `quotaExceeded`. All know this code, SystemError. Apache ZooKeeper
    /// never sends it, so our own client can report it as `quotaExceeded`.
    package static let noRoom = ErrorCode(-1)
    /// The operation was not performed, because an earlier one in the same multi has failed.
    public static let runtimeInconsistency = ErrorCode(-2)
    /// The connection was lost before the reply arrived.
    ///
    /// Clients set this code themselves.
    public static let connectionLoss = ErrorCode(-4)
    /// The request or the reply could not be decoded.
    public static let marshallingError = ErrorCode(-5)
    /// The server does not know this type of request.
    public static let unimplemented = ErrorCode(-6)
    /// No reply arrived in time.
    ///
    /// Clients set this code themselves.
    public static let operationTimeout = ErrorCode(-7)
    /// An argument of the request is invalid.
    public static let badArguments = ErrorCode(-8)
    /// The session is unknown to the server.
    public static let unknownSession = ErrorCode(-12)
    /// Too few voters of the new configuration follow the leader.
    public static let newConfigNoQuorum = ErrorCode(-13)
    /// Another change of the configuration is in progress.
    public static let reconfigInProgress = ErrorCode(-14)
    /// The znode does not exist.
    public static let noNode = ErrorCode(-101)
    /// The client lacks the permission for the request.
    public static let noAuth = ErrorCode(-102)
    /// The version in the request is not the znode's version.
    public static let badVersion = ErrorCode(-103)
    /// An ephemeral znode cannot have children.
    public static let noChildrenForEphemerals = ErrorCode(-108)
    /// The znode exists already.
    public static let nodeExists = ErrorCode(-110)
    /// The znode has children, so it cannot be deleted.
    public static let notEmpty = ErrorCode(-111)
    /// The session has expired.
    public static let sessionExpired = ErrorCode(-112)
    /// The ACL is empty or has an invalid entry.
    public static let invalidACL = ErrorCode(-114)
    /// The credentials were rejected.
    public static let authFailed = ErrorCode(-115)
    /// The session has moved to another server.
    public static let sessionMoved = ErrorCode(-118)
    /// The request is a write, and the server is read-only.
    public static let notReadOnly = ErrorCode(-119)
    /// A local session cannot create ephemeral znodes.
    public static let ephemeralOnLocalSession = ErrorCode(-120)
    /// The client has no such watch.
    public static let noWatcher = ErrorCode(-121)
    /// Changes of the configuration are disabled (`reconfigEnabled`).
    public static let reconfigDisabled = ErrorCode(-123)
    /// The session was closed because the server requires a login.
    public static let sessionClosedRequireAuth = ErrorCode(-124)
    /// The write would exceed a quota.
    public static let quotaExceeded = ErrorCode(-125)
    /// The server was overloaded and rejected the request.
    public static let throttledOp = ErrorCode(-127)
}
