import AviaryJute
import AviaryRecords
import Testing

@testable import AviaryClient

/// What a session with a guard sends to a server, and when.
struct PasswordGuardTests {
    private var session = Transcript(["a", "b"])

    init() {
        session.machine.passwordGuard = PasswordGuard(
            isTrusted: { _ in true }, question: AuthPacket(scheme: "ip", auth: Array("key?".utf8))
        ) { password, key in AuthPacket(scheme: "sealed", auth: key + password) }
        session.addAuth(1, "secret")
        session.start()
    }

    /// Lets the dialed server grant a session, and returns what the client does then.
    private mutating func granted(_ id: Int64 = 7) -> [String] {
        session.dialed()
        _ = session.take()
        session.accepted(session: id)
        return session.take()
    }

    private mutating func sealed(by key: String) -> [String] {
        session.checked(isTrusted: true)
        #expect(session.take() == ["send auth key?"])
        session.reply(-4) { $0.writeBuffer(Array(key.utf8)) }
        return session.take()
    }

    @Test mutating func `each connection is checked, and seals with its own key`() {
        #expect(granted() == ["is a trusted"])
        #expect(sealed(by: "1 ") == ["now connected", "send auth 1 secret"])
        session.now += 1000
        session.lost()
        #expect(granted() == ["is b trusted"])
        #expect(sealed(by: "2 ") == ["now connected", "send auth 2 secret"])
    }

    @Test mutating func `another program gets nothing, and its session does not count`() {
        session.submit(2)
        _ = granted(99)
        session.checked(isTrusted: false)
        #expect(session.take() == ["hang up", "dial b"] && session.machine.sessionID == .none)
    }

    @Test mutating func `a key that comes before the check ends the connection`() {
        _ = granted()
        session.reply(-4) { $0.writeBuffer([1]) }
        #expect(session.take() == ["hang up", "dial b"])
        session.checked(isTrusted: true)
        #expect(session.take().isEmpty)
    }

    @Test(arguments: [ErrorCode.ok, .authFailed])
    mutating func `a server without a key gets the password as it is`(answer: ErrorCode) {
        _ = granted()
        session.checked(isTrusted: true)
        session.reply(-4, error: answer)
        #expect(session.take() == ["send auth key?", "now connected", "send auth secret"])
    }
}
