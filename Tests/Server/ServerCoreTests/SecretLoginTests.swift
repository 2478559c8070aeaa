import AviaryRecords
import Testing

@testable import ServerCore

struct SecretLoginTests {
    private func login(_ names: [String], of id: Int64, dialing: Int64? = nil, nonce: UInt8 = 1)
        throws -> SecretLogin
    {
        var state = SecretState()
        for name in names { state.want(try .named(name)) }
        return SecretLogin(
            state, of: ServerID(id), dialing: dialing.map { ServerID($0) },
            nonce: Array(repeating: nonce, count: SecretLogin.nonceSize))
    }

    private func sent(_ steps: [SecretLogin.Step]) -> [UInt8] {
        steps.flatMap { if case .send(let bytes) = $0 { bytes } else { [UInt8]() } }
    }

    private func isProved(_ steps: [SecretLogin.Step]) -> Bool {
        steps.contains { if case .proved = $0 { true } else { false } }
    }

    @Test func `servers agree on a common secret, also if each byte comes alone`() throws {
        var (caller, callee) = (try login(["a"], of: 1, dialing: 2), try login(["a", "b"], of: 2))
        let answer = sent(caller.opening.flatMap { callee.received([$0]) })
        let steps = answer.flatMap { caller.received([$0]) }
        let (old, new) = (try ServerSecret.named("a").id, try ServerSecret.named("b").id)
        #expect(
            steps.last
                == .proved(
                    secret: old, ServerID(2), SecretReport(wanted: new, phase: .accepted), rest: [])
        )
        #expect(
            callee.received(sent(steps) + [9])
                == [
                    .proved(
                        secret: old, ServerID(1), SecretReport(wanted: old, phase: .accepted),
                        rest: [9])
                ])
    }

    @Test func `another secret gets no answer, and other data is no login`() throws {
        var callee = try login(["b"], of: 2)
        #expect(
            callee.received(try login(["a"], of: 1, dialing: 2).opening) == [
                .failed("it has another secret")
            ])
        callee = try login(["b"], of: 2)
        #expect(callee.received([0xFF]) == [.absent([0xFF])])
    }

    @Test func `a login that is passed on to another member fails`() throws {
        var (caller, callee) = (try login(["a"], of: 1, dialing: 3), try login(["a"], of: 2))
        #expect(
            caller.received(sent(callee.received(caller.opening))) == [
                .failed("it is server 2, not 3")
            ])
    }

    @Test func `a recorded login and a reflected proof are of no use`() throws {
        var (caller, callee) = (try login(["a"], of: 1, dialing: 2), try login(["a"], of: 2))
        let answer = sent(callee.received(caller.opening))
        var later = try login(["a"], of: 2, nonce: 2)
        #expect(!isProved(later.received(caller.opening + sent(caller.received(answer)))))
        #expect(!isProved(callee.received(Array(answer.suffix(32)))))
    }

    @Test func `every changed byte ends the login`() throws {
        let (caller, callee) = (try login(["a"], of: 1, dialing: 2), try login(["a"], of: 2))
        var first = callee
        let answer = sent(first.received(caller.opening))
        for place in answer.indices {
            var (changed, copy) = (answer, caller)
            changed[place] ^= 1
            #expect(!isProved(copy.received(changed)))
        }
        for place in caller.opening.indices {
            var (changed, one, other) = (caller.opening, caller, callee)
            changed[place] ^= 1
            #expect(!isProved(one.received(sent(other.received(changed)))))
        }
    }
}
