import AviaryJute
import AviaryRecords
import Testing

@testable import AviaryClient

/// Logins with Kerberos, with the test in the place of the library.
struct KerberosSessionTests {
    private func asked() -> Transcript {
        var talk = Transcript(["a", "b"], login: .init(kerberos: .init()))
        talk.start()
        talk.submit(1)
        talk.dialed()
        talk.accepted()
        #expect(talk.take().last == "get ticket")
        return talk
    }

    @Test func `without a KDC the session goes on, and ignores a late ticket`() {
        var talk = asked()
        let first = talk.machine.attempt
        talk.stepped(.unavailable("no KDC"))
        #expect(talk.take() == ["hang up", "dial b"])
        talk.dialed()
        talk.accepted()
        let effects = talk.machine.kerberosStepped(.send([0x60]), first, now: talk.now)
        #expect(effects.isEmpty)
    }

    @Test(arguments: [true, false])
    func `only a server that has proved itself gets requests`(_ isProved: Bool) {
        var talk = asked()
        talk.stepped(isProved ? .proved("zookeeper/a", last: [1]) : .send([0x60]))
        talk.reply(1) { $0.writeInt32(-1) }
        #expect(talk.machine.state == (isProved ? .connected : .authFailed))
    }
}
