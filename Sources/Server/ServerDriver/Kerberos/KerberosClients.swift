import AviaryKerberos
import AviaryRecords
import Configuration
import ServerCore

/// Checks the Kerberos tokens of clients, and tells the replica the results.
///
/// The class is confined to the event loop.
final class KerberosClients {
    private let acceptor: KerberosAcceptor
    private let names: KerberosNames
    private let defaultRealm: String?
    private let gate: LoopGate
    /// The logins that are under way.
    private var exchanges: [ConnectionID: KerberosAcceptor.Exchange] = [:]

    init(
        _ acceptor: KerberosAcceptor, _ names: KerberosNames, _ defaultRealm: String?,
        _ gate: LoopGate
    ) {
        self.acceptor = acceptor
        self.names = names
        self.defaultRealm = defaultRealm
        self.gate = gate
    }

    func check(_ token: [UInt8], of id: ConnectionID, _ host: ReplicaHost) {
        let exchange = exchanges[id] ?? KerberosAcceptor.Exchange(acceptor)
        exchanges[id] = exchange
        let done = gate.passing(to: host.loop) { [self] (step: KerberosStep) in
            switch step {
            case .send: break
            case .proved, .failed, .unavailable: forget(id)
            }
            host.tell { $0.kerberosChecked(id, step, $1) }
        }
        exchange.check(token) { [names, defaultRealm] step in
            guard case .proved(let principal, _) = step else { return done(step) }
            // The rules have regular expressions, which do not belong on the event loop either.
            let name = names.id(of: principal, defaultRealm: defaultRealm)
            done(name.map { .proved($0) } ?? .failed("no ACL can name the principal \(principal)"))
        }
    }

    /// Drops the state of a login whose connection has closed.
    func forget(_ id: ConnectionID) { exchanges[id] = nil }
}
