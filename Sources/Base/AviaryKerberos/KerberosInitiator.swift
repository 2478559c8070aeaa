package import AviaryRecords

/// One login, on the side that logs in.
///
/// The service must prove itself too.
package final class KerberosInitiator: @unchecked Sendable {
    // Sendable because only the thread `tickets.logins` uses the variables.

    private enum Expected {
        case proof(KerberosTickets.Ticket)
        case offer(service: String)
        case nothing
    }

    private let tickets: KerberosTickets
    private let service: KerberosService
    private let context = SecurityContext()
    private var expected = Expected.nothing

    /// Creates a login that has not begun.
    package init(_ tickets: KerberosTickets, _ service: KerberosService) {
        self.tickets = tickets
        self.service = service
    }

    /// Makes the first token, and calls `done` on another thread.
    package func begin(_ done: @escaping @Sendable (KerberosStep) -> Void) {
        tickets.ticket(for: service) { [self] outcome in
            run(done) { [self] () throws(KerberosFailure) in
                let ticket = try outcome.get()
                let token = try context.initiate(ticket.credential, service: ticket.service, [])
                expected = .proof(ticket)
                return .send(token.bytes)
            }
        }
    }

    /// Checks a token of the service, and calls `done` on another thread.
    package func check(_ token: [UInt8], _ done: @escaping @Sendable (KerberosStep) -> Void) {
        run(done) { [self] () throws(KerberosFailure) in
            let present = expected
            expected = .nothing
            switch present {
            case .proof(let ticket):
                let answer = try context.initiate(ticket.credential, service: ticket.service, token)
                guard !answer.continues else { return .failed("the server has not proved itself") }
                expected = .offer(service: ticket.service)
                return .send(answer.bytes)
            case .offer(let name):
                try context.checkLayers(token)
                return .proved(name, last: try context.wrap([SecurityContext.noLayer, 0, 0, 0]))
            case .nothing: return .failed("the steps are in the wrong order")
            }
        }
    }

    private func run(
        _ done: @escaping @Sendable (KerberosStep) -> Void,
        _ step: @escaping @Sendable () throws(KerberosFailure) -> KerberosStep
    ) {
        tickets.logins.run {
            do throws(KerberosFailure) { done(try step()) } catch { done(error.step) }
        }
    }
}
