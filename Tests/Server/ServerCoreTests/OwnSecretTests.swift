import AviaryRecords
import Testing

@testable import ServerCore

/// The secret that a single server makes for itself.
struct OwnSecretTests {
    private let session = SessionID(7)

    private func started(
        _ state: SecretState, others: [ServerID] = [], isNew: Bool = false
    ) -> SecretState {
        var change = SecretChange(state, others: others, now: 0)
        change.lacksFile(isSingle: others.isEmpty, isNew: isNew, own: .own(), now: 0)
        return change.state
    }

    @Test func `a new single server refuses the usual password at once, and keeps its secret`() {
        let state = started(SecretState(), isNew: true)
        #expect(state.phase == .complete && SecretState(text: state.text) == state)
        #expect(!state.accepts(password: SessionPassword.make(for: session), of: session))
        #expect(started(state) == state && started(state, isNew: true) == state)
        #expect(started(SecretState(), isNew: true) != state)
    }

    @Test func `earlier data and members of an ensemble get none`() {
        #expect(started(SecretState()) == SecretState())
        #expect(started(SecretState(), others: [ServerID(2)], isNew: true) == SecretState())
    }

    @Test func `a single server that gets other members lets them in, and keeps its sessions`() {
        let single = started(SecretState(), isNew: true)
        let grown = started(single, others: [ServerID(2)])
        #expect(grown.wanted == .off && grown.accepts(ServerSecret.off.id))
        #expect(grown.accepts(password: single.used.password(of: session), of: session))
    }

    @Test func `a secret from a file stays when the file is missing`() throws {
        var state = SecretState()
        state.want(try .named("a"))
        state.advance(to: .complete)
        #expect(started(state, others: [ServerID(2)]) == state)
        #expect(started(state, isNew: true) == state)
    }
}
