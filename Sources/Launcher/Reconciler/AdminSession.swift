package import AviaryRecords
package import EnsemblePlan

/// A session with the ensemble that may read and change its members.
///
/// A request returns the error with which it has failed, or nil. A leader that knows no hand-overs
/// answers `badArguments`.
package protocol AdminSession: AnyObject {
    /// Whether all servers that answer refuse the login.
    var isLoginRefused: Bool { get }
    /// The version of the members that was in force when `confirm` last succeeded.
    var confirmedVersion: Int64? { get }

    /// Returns the members, as new as any acknowledged write; nil if no server can report them.
    func committed() async -> Membership?

    /// Changes the members, if they still have this version.
    func reconfigure(_ step: ChangeStep, version: Int64) async -> ErrorCode?

    /// Asks the leader to let another server lead, with the present members or with others.
    func handOver(to id: ServerID, members: Membership?, version: Int64) async -> ErrorCode?

    /// Makes a normal write, which a quorum must acknowledge; returns whether it has.
    func confirm(version: Int64?) async -> Bool

    /// Asks these servers to refuse moving sessions for a moment; returns the error, if any.
    func steerClients(awayFrom servers: [ServerID]) async -> ErrorCode?

    /// Forgets refused logins, because a server may have other settings now.
    func forgetRefusals()

    /// Closes the session; the next request opens another one.
    func close() async
}

extension AdminSession {
    package func steerClients(awayFrom servers: [ServerID]) async -> ErrorCode? { nil }
}

extension ErrorCode {
    /// Whether the server ends a session because it requires another login than the client's.
    package var isRefusedLogin: Bool { self == .sessionClosedRequireAuth || self == .authFailed }
}
