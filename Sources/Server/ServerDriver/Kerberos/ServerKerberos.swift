import AviaryKerberos
import AviaryRecords
import NIOCore
import ServerCore

/// The keys and tickets of a running server.
///
/// Clients, other servers and the KDC have separate threads, so that none of them delays another.
struct ServerKerberos {
    /// The principal of the other servers, which can contain `_HOST`.
    let servicePrincipal: String
    let gate = LoopGate()
    var clients: KerberosClients?
    var peers: (acceptor: KerberosAcceptor, admission: PeerAdmission)?
    /// The tickets for other servers; nil if this one does not log in with Kerberos.
    var tickets: KerberosTickets?

    func service(at endpoint: Endpoint) -> KerberosService {
        KerberosService(servicePrincipal, host: endpoint.host.description)
    }

    /// Keeps a valid ticket for each other member, so that no election waits for the KDC.
    func keepTickets(of server: ServerID, _ host: ReplicaHost) {
        guard let tickets else { return }
        let bound = NIOLoopBound((self, host), eventLoop: host.loop)
        host.loop.scheduleRepeatedTask(initialDelay: .zero, delay: .seconds(1)) { _ in
            let (kerberos, host) = bound.value
            let others = host.links?.members?.members.filter { $0.id != server } ?? []
            let services = others.flatMap(\.quorumEndpoints).map(kerberos.service)
            for failure in tickets.keep(Set(services)) {
                host.warn("ticket", from: failure.description, "Kerberos: \(failure)")
            }
        }
    }
}
