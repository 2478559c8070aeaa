extension ZooKeeperClient {
    /// The settings of a login with Kerberos (SASL GSSAPI), for `Login(kerberos:)`.
    ///
    /// It works on Linux. The first login loads MIT's `libgssapi_krb5`, which reads `/etc/krb5.conf` or
    /// the file in `KRB5_CONFIG`. While no KDC can be reached, the client keeps trying. Any other failure
    /// ends the session with `authFailed`, and the error has the `cause`.
    public struct Kerberos: Equatable, Sendable {
        /// The principal of the client; nil for the owner of the ticket cache.
        public var principal: String?
        /// The path of the keytab; nil for a login from the ticket cache.
        public var keytab: String?
        /// The ticket cache; nil for the one that `kinit` fills.
        public var ticketCache: String?
        /// The principal of the servers, in which `_HOST` stands for the host of each.
        public var serverPrincipal: String = "zookeeper/_HOST"
        /// Whether `_HOST` is the name that DNS has for the server's address, as in Java's client.
        ///
        /// Otherwise it is the host in the connect string.
        public var canonicalizesHost: Bool = false

        /// Creates a login with a keytab, from which the client renews its tickets.
        public init(principal: String, keytab: String) {
            self.principal = principal
            self.keytab = keytab
        }

        /// Creates a login with the tickets of `kinit`.
        public init(ticketCache: String? = nil) { self.ticketCache = ticketCache }
    }
}
