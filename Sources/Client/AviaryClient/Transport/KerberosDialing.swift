import AviaryKerberos
import AviaryRecords

/// The Kerberos tickets of a session, and the login of its present connection.
struct KerberosDialing {
    private let settings: ZooKeeperClient.Kerberos
    private let tickets: KerberosTickets
    private var initiator: KerberosInitiator?

    init(_ settings: ZooKeeperClient.Kerberos) {
        self.settings = settings
        tickets = KerberosTickets(
            .init(
                principal: settings.principal, keytab: settings.keytab,
                ticketCache: settings.ticketCache))
    }

    /// Answers a token, or begins a login for nil, and calls `done` on another thread.
    mutating func step(
        _ token: [UInt8]?, at host: String, _ done: @escaping @Sendable (KerberosStep) -> Void
    ) {
        if let token, let initiator { return initiator.check(token, done) }
        let service = KerberosService(
            settings.serverPrincipal, host: host, canonicalizesHost: settings.canonicalizesHost)
        initiator = KerberosInitiator(tickets, service)
        initiator?.begin(done)
    }
}
