import AviaryDigestMD5
import AviaryJute
import AviaryRecords
import Testing

@testable import AviaryClient

/// Logins with SASL, with the server's side of the same exchange.
@Suite struct LoginTests {
    private func asked(password: String = "secret") -> (Transcript, DigestMD5Exchange) {
        var talk = Transcript(["a", "b"], login: .init(user: "bob", password: password))
        talk.start()
        talk.submit(1)
        talk.dialed()
        talk.accepted()
        return (talk, DigestMD5Exchange())
    }

    /// Answers the client's last token.
    private func step(
        _ talk: inout Transcript, _ exchange: inout DigestMD5Exchange, _ xid: Int32,
        _ token: [UInt8]
    ) {
        let success = try? exchange.received(token, logins: ["bob": "secret"]) { [0x6e] }
        let result = success == nil ? ErrorCode.authFailed : .ok
        talk.reply(xid, error: result) { $0.writeBuffer(success?.token) }
    }

    private func answer(_ talk: Transcript) -> [UInt8] { talk.machine.loginAnswer?.token ?? [] }

    @Test func `a client logs in before its first request`() {
        var (talk, exchange) = asked()
        #expect(talk.take() == ["dial a", "send connect 0x0 zxid 0x0", "send login "])
        #expect(talk.machine.state == .connecting)
        step(&talk, &exchange, 1, [])
        #expect(talk.take() == ["send login charset=utf-8"])
        step(&talk, &exchange, 2, answer(talk))
        #expect(talk.take() == ["now connected", "send 3:4"])
    }

    @Test func `a wrong password ends the session`() {
        var (talk, exchange) = asked(password: "wrong")
        step(&talk, &exchange, 1, [])
        _ = talk.take()
        step(&talk, &exchange, 2, answer(talk))
        #expect(talk.take() == ["hang up", "now authFailed", "complete 1 AuthFailed"])
    }

    @Test func `a server without logins, or one that does not know the password, is refused`() {
        var (talk, exchange) = asked()
        talk.reply(1) { $0.writeBuffer(nil) }
        #expect(talk.machine.state == .authFailed)
        (talk, exchange) = asked()
        step(&talk, &exchange, 1, [])
        talk.reply(2) { $0.writeBuffer(Array("rspauth=00000000000000000000000000000000".utf8)) }
        #expect(talk.machine.state == .authFailed)
    }

    @Test func `a server that does not complete the login is left`() {
        var (talk, _) = asked()
        _ = talk.take()
        talk.advance(to: talk.machine.nextDeadline ?? 0)
        #expect(talk.take() == ["hang up", "dial b"])
        talk.dialed()
        talk.accepted()
        #expect(talk.take() == ["send connect 0x7 zxid 0x0", "send login "])
    }
}
