public import AviaryRecords

/// The states of a session.
@nonexhaustive
public enum SessionState: Equatable, Sendable {
    /// The client has no server and tries to reach one.
    case connecting
    /// A server serves the session.
    case connected
    /// A server without a quorum serves the session: only reads are possible.
    case connectedReadOnly
    /// A server rejected a credential.
    ///
    /// The session has ended.
    case authFailed
    /// The ensemble has expired the session and deleted its ephemeral znodes.
    ///
    /// The session has ended.
    case expired
    /// The client has closed the session.
    case closed

    /// Whether the session has ended.
    ///
    /// A final state never changes.
    public var isFinal: Bool { self == .authFailed || self == .expired || self == .closed }
    /// Whether a server serves the session.
    public var isConnected: Bool { self == .connected || self == .connectedReadOnly }
}

/// The state of a session at one moment.
public struct SessionStatus: Equatable, Sendable {
    /// The state of the session.
    public var state: SessionState
    /// The session's id; `.none` until a server has granted the session.
    public var session: SessionID
    /// The server that the client uses or tries to reach; nil before the first attempt.
    public var server: ServerAddress?
    /// The session timeout in milliseconds.
    package var grantedTimeout: Int64
    /// Why the last attempt to use a server failed; nil while a server serves the session.
    public var failure: String?

    /// The session timeout, as the server granted it.
    ///
    /// Until a server has granted the session, this is the timeout that the client asks for.
    public var sessionTimeout: Duration { .milliseconds(grantedTimeout) }

    /// Creates a description of a session's state.
    package init(
        state: SessionState, session: SessionID, server: ServerAddress?, grantedTimeout: Int64,
        failure: String? = nil
    ) {
        self.state = state
        self.session = session
        self.server = server
        self.grantedTimeout = grantedTimeout
        self.failure = failure
    }
}

/// The name of `SessionStatus` in the shell.
package typealias SessionProgress = SessionStatus
