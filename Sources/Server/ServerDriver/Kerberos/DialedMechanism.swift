import AviaryKerberos
import AviaryRecords
import NIOCore
import ServerCore

/// The SASL mechanism of a dialed connection.
enum DialedMechanism {
    case digest(DialedLogin)
    case kerberos(DialedKerberos)

    mutating func received(_ bytes: [UInt8]) -> PeerLoginAction? {
        switch self {
        case .digest(var login):
            defer { self = .digest(login) }
            return login.received(bytes)
        case .kerberos(let kerberos): return kerberos.login.received(bytes)
        }
    }

    func receivedNoMore() -> PeerLoginAction {
        switch self {
        case .digest(let login): login.receivedNoMore()
        case .kerberos(let kerberos): kerberos.login.receivedNoMore()
        }
    }
}

/// Connects the machine of a dialed login with the Kerberos library.
final class DialedKerberos {
    fileprivate var login = DialedKerberosLogin()
    private let initiator: KerberosInitiator
    private let gate: LoopGate

    init(_ initiator: KerberosInitiator, _ gate: LoopGate) {
        self.initiator = initiator
        self.gate = gate
    }

    /// Answers a token, or makes the first one for nil.
    func step(
        _ token: [UInt8]?, on loop: any EventLoop, _ perform: @escaping (PeerLoginAction) -> Void
    ) {
        let done = gate.passing(to: loop) { [self] in perform(login.checked($0)) }
        if let token { initiator.check(token, done) } else { initiator.begin(done) }
    }
}
