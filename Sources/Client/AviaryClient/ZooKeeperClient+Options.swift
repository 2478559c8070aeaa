import AviaryRecords

extension ZooKeeperClient {
    /// The options of a client.
    ///
    /// ```swift
    /// var options = ZooKeeperClient.Options()
    /// options.tls = .init(trusting: .file("ca.pem"), certificate: .file("client.pem"))
    /// options.login = .init(user: "bob", password: "secret")
    /// ```
    public struct Options: Sendable {
        /// How long the session survives without a connection.
        ///
        /// The ensemble deletes the session's ephemeral znodes after this time. The server may grant
        /// another timeout, which `status` shows.
        public var sessionTimeout: Duration = .seconds(30)
        /// Whether the client also uses a server that has no quorum and serves only reads.
        ///
        /// Such a server may answer with old data, and rejects writes with `notReadOnly`. The client
        /// moves to a server with a quorum as soon as it finds one.
        public var allowsReadOnly = false
        /// The TLS settings; nil for connections without TLS.
        public var tls: TLS?
        /// A `user:password` of the scheme `digest`, which goes before the first request.
        package var password: String?
        /// Protects `password` and those of `addAuth`; nil sends them to every server as they are.
        package var passwordGuard: PasswordGuard?
        /// A shorter time for each of the first half of the servers, until there is a session.
        package var earlyAttempt: Duration?
        /// The user as whom the client logs in with SASL; nil for no login.
        public var login: Login?

        /// Creates the default options.
        public init() {}

        /// The timeout as the protocol has it.
        var timeout: Int32 {
            Int32(clamping: max(sessionTimeout.wholeMilliseconds, 1))
        }
    }

    /// A login with SASL: a user and password for DIGEST-MD5, or Kerberos.
    ///
    /// If a server rejects the login or offers none, the session ends with `authFailed`. An access
    /// control list names the user with the scheme `sasl`.
    public struct Login: Equatable, Sendable {
        /// The name of the user.
        public var user: String
        /// The password of the user.
        public var password: String
        /// The settings for Kerberos, which replace `user` and `password`; nil for DIGEST-MD5.
        public var kerberos: Kerberos?

        /// Creates a login with Kerberos.
        public init(kerberos: Kerberos) {
            self.init(user: kerberos.principal ?? "", password: "")
            self.kerberos = kerberos
        }

        /// Creates a login with DIGEST-MD5.
        public init(user: String, password: String) {
            self.user = user
            self.password = password
        }
    }
}

extension Duration {
    /// The longest time that the client counts: about 35,000 years.
    private static let secondsMax: Int64 = 1 << 40

    /// The whole milliseconds of this time.
    package var wholeMilliseconds: Int64 {
        let (seconds, attoseconds) = components
        return min(max(seconds, -Self.secondsMax), Self.secondsMax) * 1_000
            + attoseconds / 1_000_000_000_000_000
    }
}
