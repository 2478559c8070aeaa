import AviaryDigestMD5
import AviaryJute
package import AviaryRecords

// Logins between servers (`quorum.auth.*`). The server that dials proves that it belongs to the
// ensemble, with SASL DIGEST-MD5 or Kerberos in special packets, before any other data.

/// The names in logins between servers.
enum PeerLoginNames {
    static let realm = "zk-quorum-sasl-md5"
    static let uri = "zookeeper-quorum/zk-quorum-sasl-md5"
}

/// The next step of a login between servers.
package enum PeerLoginAction: Equatable, Sendable {
    /// Send these bytes.
    case send([UInt8])
    /// Let the Kerberos library check this token, and pass its result to `checked`.
    case check([UInt8])
    /// The login is complete.
    ///
    /// These bytes are the first for the protocol that follows it.
    case goOn([UInt8])
    /// Close the connection.
    ///
    /// The text is the reason for the log.
    case refuse(String)
}

/// The login with DIGEST-MD5 on the side that dials.
package struct DialedLogin: Sendable {
    private let user: String
    private let password: String
    private let cnonce: [UInt8]
    private var bytes: [UInt8] = []
    private var answer: DigestMD5Answer?

    /// Creates a login as `user`.
    ///
    /// `cnonce`: letters and digits that cannot be predicted.
    package init(user: String, password: String, cnonce: [UInt8]) {
        self.user = user
        self.password = password
        self.cnonce = cnonce
    }

    /// The first packet, which only asks for a login.
    package var opening: [UInt8] { PeerLoginPacket(.underWay).encoded }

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
        switch (packet.status, answer) {
        case (.underWay, nil):
            answer = DigestMD5Answer(
                to: packet.token, user: user, password: password, realm: PeerLoginNames.realm,
                uri: PeerLoginNames.uri, cnonce: cnonce)
            guard let answer else { return .refuse("it asked for an unknown kind of login") }
            return .send(PeerLoginPacket(.underWay, answer.token).encoded)
        case (.succeeded, .some(let answer)):
            guard answer.isProved(by: packet.token) else {
                return .refuse("it does not know the password of \(user)")
            }
            return .goOn(bytes)
        case (.failed, _): return .refuse("it refused the login of \(user)")
        default: return .refuse("its login has steps in the wrong order")
        }
    }

    /// Handles a timeout or the end of the connection.
    package func receivedNoMore() -> PeerLoginAction { .refuse("it does not answer the login") }
}

/// The login on the side that is dialed.
package struct AcceptedLogin: Sendable {
    private let users: [String: String]
    private let isRequired: Bool
    /// Whether the greeting is still to come, which precedes the login on the election port.
    private var awaitsGreeting: Bool
    /// The greeting, for the code that reads the connection after the login.
    private var greeting: [UInt8] = []
    private var bytes: [UInt8] = []
    private var hasBegun = false
    private let admission: PeerAdmission?
    /// Whether the login uses Kerberos; nil before the first token.
    private var usesKerberos: Bool?
    private var isChecking = false
    private var exchange = DigestMD5Exchange(
        realm: PeerLoginNames.realm, uri: PeerLoginNames.uri)

    /// Creates a login that admits the `users` with their passwords, and with Kerberos by `admission`.
    ///
    /// Other servers are admitted too, unless `isRequired`.
    package init(
        users: [String: String], admission: PeerAdmission? = nil, isRequired: Bool,
        afterGreeting: Bool
    ) {
        self.admission = admission
        self.users = users
        self.isRequired = isRequired
        self.awaitsGreeting = afterGreeting
    }

    /// Handles bytes from the other server.
    ///
    /// `nonce`: returns a text that cannot be predicted.
    package mutating func received(
        _ more: [UInt8], nonce: () -> [UInt8]
    ) -> [PeerLoginAction] {
        guard !isChecking else { return failure("its login has steps in the wrong order") }
        bytes += more
        if awaitsGreeting {
            guard takeGreeting() else { return [] }
            awaitsGreeting = false
        }
        if !hasBegun {
            var writer = JuteWriter(capacity: 8)
            writer.writeInt64(PeerLoginPacket.magic)
            let magic = writer.copyBytes()
            guard bytes.prefix(8).elementsEqual(magic.prefix(bytes.count)) else {
                return [goOnWithout()]
            }
            guard bytes.count >= 8 else { return [] }
            hasBegun = true
        }
        return step(nonce)
    }

    /// Handles a timeout or the end of the connection.
    package mutating func receivedNoMore() -> PeerLoginAction {
        hasBegun ? .refuse("it did not complete its login") : goOnWithout()
    }

    /// Handles the result of `check`.
    package mutating func checked(_ step: KerberosStep) -> [PeerLoginAction] {
        isChecking = false
        switch step {
        case .send(let token): return [.send(PeerLoginPacket(.underWay, token).encoded)]
        case .proved(let principal, _):
            guard admission?.admits(principal) == true else {
                return failure(
                    "\(principal) is not the principal of a member; aviary.kerberos.peers admits others"
                )
            }
            return [.send(PeerLoginPacket(.succeeded).encoded), .goOn(greeting + bytes)]
        case .failed(let reason), .unavailable(let reason):
            return failure("its Kerberos login failed: \(reason)")
        }
    }

    private func failure(_ reason: String) -> [PeerLoginAction] {
        [.send(PeerLoginPacket(.failed).encoded), .refuse(reason)]
    }

    /// Reads the greeting.
    ///
    /// Returns true if it is complete, or if the bytes cannot be a greeting.
    private mutating func takeGreeting() -> Bool {
        do {
            var reader = JuteReader(bytes.rawSpan)
            _ = try ElectionGreeting(from: &reader)
            let size = reader.offset
            greeting = Array(bytes.prefix(size))
            bytes.removeFirst(size)
            return true
        } catch {
            return error != .truncated
        }
    }

    private func goOnWithout() -> PeerLoginAction {
        isRequired ? .refuse("it did not log in") : .goOn(greeting + bytes)
    }

    private mutating func step(_ nonce: () -> [UInt8]) -> [PeerLoginAction] {
        let packet: PeerLoginPacket
        do {
            guard let complete = try PeerLoginPacket.take(from: &bytes) else { return [] }
            packet = complete
        } catch {
            return failure("its login cannot be read")
        }
        usesKerberos = usesKerberos ?? KerberosStep.isOpening(packet.token)
        if usesKerberos == true, packet.status == .underWay {
            guard admission != nil else {
                return failure("its login uses Kerberos, and this server has no keytab for that")
            }
            isChecking = true
            return [.check(packet.token)]
        }
        guard packet.status == .underWay,
            let success = try? exchange.received(packet.token, logins: users, nonce: nonce)
        else { return failure("its login failed") }
        guard let user = success.user else {
            return [.send(PeerLoginPacket(.underWay, success.token).encoded)]
        }
        // A server may not act for another user.
        let authorization = DigestMD5Directives(packet.token)?["authzid"]
        guard authorization ?? user.bytes == user.bytes else {
            return failure("its login failed")
        }
        return [
            .send(PeerLoginPacket(.succeeded, success.token).encoded), .goOn(greeting + bytes),
        ]
    }
}
