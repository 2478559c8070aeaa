import AviaryClient
import AviaryRecords

// The messages for failed requests. They are those of zkCli, because scripts search for them.

extension CommandFailure {
    /// The start of the message for a missing znode.
    static let noNodeText = "Node does not exist: "

    /// Creates the failure of a command from the error of its request.
    init(_ error: ZooKeeperError) {
        let path = error.path.map(\.description) ?? "null"
        let text: String
        switch error.code {
        case .noNode: text = Self.noNodeText + path
        case .nodeExists: text = "Node already exists: \(path)"
        case .notEmpty: text = "Node not empty: \(path)"
        case .noChildrenForEphemerals: text = "Ephemerals cannot have children: \(path)"
        case .notReadOnly: text = "Not a read-only call: \(path)"
        case .invalidACL: text = "Acl is not valid : \(path)"
        case .noAuth: text = "Insufficient permission : \(path)"
        case .badArguments: text = "Arguments are not valid : \(path)"
        case .badVersion: text = "version No is not valid : \(path)"
        case .quotaExceeded: text = "Quota has exceeded : \(path)"
        case .reconfigInProgress, .newConfigNoQuorum: text = error.code.text
        default: text = Self.code(error)
        }
        self.init(text)
    }

    /// Returns `KeeperErrorCode = NoNode for /a`, the form in the logs of all ZooKeeper clients.
    static func code(_ error: ZooKeeperError) -> String {
        let text = "KeeperErrorCode = \(error.code.text)"
        return error.path.map { "\(text) for \($0)" } ?? text
    }

    /// The failure if a server refused the user and password of the login file.
    static let refusedLogin = CommandFailure(
        """
        KeeperErrorCode = AuthFailed
        The server refused the login, or it knows no logins.
        Next: check username and password in the login file (java.security.auth.login.config).
        """, exitCode: 69)

    /// Returns the failure of a login with Kerberos.
    static func failedKerberos(_ cause: String) -> CommandFailure {
        CommandFailure(
            "KeeperErrorCode = AuthFailed\nThe Kerberos login failed: \(cause)", exitCode: 69)
    }

    /// Returns the failure if no server could be reached, with the next steps.
    ///
    /// `cause`: what happened at the last server.
    static func unreachable(_ servers: String, _ cause: String?) -> CommandFailure {
        let reason = cause.map { ": \($0)" } ?? ""
        let isAboutTLS = reason.contains("certificate") || reason.contains("TLS")
        let refusal =
            reason.contains("server closed")
            ? " A server that refuses a client, as for a revoked certificate, logs why." : ""
        let next =
            isAboutTLS
            ? """
            Next: correct the settings for TLS (-client-configuration FILE), or name another server \
            with -server HOST:PORT.
            """
            : """
            Is one running there, and does its ensemble have a quorum?\(refusal)
            Next: aviary status, or name another server with -server HOST:PORT.
            """
        return CommandFailure(
            """
            KeeperErrorCode = ConnectionLoss
            No server could be reached at \(servers)\(reason).
            \(next)
            """, exitCode: 69)
    }

    /// Returns the failure if a server accepts only TLS, with the next steps.
    static func encrypted(_ server: String) -> CommandFailure {
        CommandFailure(
            """
            KeeperErrorCode = ConnectionLoss
            \(server) accepts only TLS connections.
            Next: name your certificates with -client-configuration FILE, or the server's plain port \
            with -server HOST:PORT ('aviary status' shows it).
            """, exitCode: 69)
    }
}

/// Performs a request, and converts its error into the failure of a command.
func asking<Value>(
    _ request: () async throws(ZooKeeperError) -> Value
) async throws(CommandFailure) -> Value {
    do throws(ZooKeeperError) {
        return try await request()
    } catch {
        throw CommandFailure(error)
    }
}
