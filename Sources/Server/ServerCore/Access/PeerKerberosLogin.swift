package import AviaryRecords
package import Configuration

// Logins between servers with Kerberos: the side that dials, and whom the other side admits.
// `AcceptedLogin` has that side's steps, because it offers both mechanisms.

/// The principals that may dial a server.
package struct PeerAdmission: Sendable {
    private let own: [KerberosPrincipal]
    private let others: [KerberosPrincipal]?
    private let membersCanChange: Bool
    /// The hosts of the members.
    package var hosts: [String] = []

    /// Admits the `own` principals, their service and realm on the hosts of members, and the `others`.
    ///
    /// A server that joins dials before it is a member. So if members can change, the default for
    /// `others` is the own service and realm on any host.
    package init(own: [KerberosPrincipal], others: [KerberosPrincipal]?, membersCanChange: Bool) {
        self.own = own
        self.others = others
        self.membersCanChange = membersCanChange
    }

    func admits(_ text: String) -> Bool {
        guard let caller = KerberosPrincipal(text) else { return false }
        if own.contains(caller) || others?.contains(caller) == true { return true }
        guard let host = caller.host else { return false }
        func hasSameService(_ other: KerberosPrincipal) -> Bool {
            other.name == caller.name && other.realm == caller.realm && other.host != nil
        }
        if others?.contains(where: { hasSameService($0) && $0.host == "*" }) == true { return true }
        let isMember = hosts.contains { $0 == host || $0.lowercased() == host }
        return own.contains(where: hasSameService)
            && (isMember || membersCanChange && others == nil)
    }
}

/// The login with Kerberos on the side that dials.
///
/// It begins when the driver passes the first token to `checked`.
package struct DialedKerberosLogin: Sendable {
    private enum Expected { case ticket, token, check, verdict }

    private var expected = Expected.ticket
    private var bytes: [UInt8] = []

    package init() {}

    /// Handles a result of the Kerberos library.
    package mutating func checked(_ step: KerberosStep) -> PeerLoginAction {
        switch step {
        case .send(let token):
            expected = .token
            return .send(PeerLoginPacket(.underWay, token).encoded)
        case .proved(_, let last):
            expected = .verdict
            return .send(PeerLoginPacket(.underWay, last).encoded)
        case .failed(let reason), .unavailable(let reason): return .refuse(reason)
        }
    }

    /// Handles bytes from the other server.
    ///
    /// Returns nil if they are not a whole packet yet.
    package mutating func received(_ more: [UInt8]) -> PeerLoginAction? {
        bytes += more
        let packet: PeerLoginPacket
        do {
            guard let complete = try PeerLoginPacket.take(from: &bytes) else { return nil }
            packet = complete
        } catch {
            return .refuse("it answered the login with other data")
        }
        switch (packet.status, expected) {
        case (.underWay, .token):
            expected = .check
            return .check(packet.token)
        case (.succeeded, .verdict): return .goOn(bytes)
        case (.failed, _): return .refuse("it refused the Kerberos login; its log has the cause")
        default: return .refuse("its login has steps in the wrong order")
        }
    }

    /// Handles a timeout.
    package func receivedNoMore() -> PeerLoginAction {
        .refuse(
            expected == .ticket
                ? "there is no ticket for it, because the KDC does not answer"
                : "it does not answer the login")
    }
}
