import Synchronization

/// Gets the tickets of one user from the KDC, keeps them and renews them.
///
/// A silent KDC blocks a call for half a minute, and the library locks the credential meanwhile. So
/// each ticket has a credential of its own, and logins run on another thread than calls to the KDC.
package final class KerberosTickets: Sendable {
    /// Who logs in: a principal with its keytab, or else the owner of a ticket cache.
    package struct User: Sendable {
        let principal: String?
        let keytab: String?
        let ticketCache: String?

        /// Creates a user; the default is the principal of the last `kinit`.
        package init(principal: String?, keytab: String?, ticketCache: String?) {
            self.principal = principal
            self.keytab = keytab
            self.ticketCache = ticketCache
        }
    }

    /// A credential whose cache has the ticket for a service.
    struct Ticket: Sendable {
        let credential: Credential
        let service: String
        /// The time from which no login uses it: the library would replace an expired ticket itself.
        let end: ContinuousClock.Instant
    }

    typealias Outcome = Result<Ticket, KerberosFailure>

    private struct Entry {
        var ticket: Ticket?
        /// Why the last call to the KDC has failed.
        var failure: KerberosFailure?
        var lastDoubt: ContinuousClock.Instant?
        var lastFetch = ContinuousClock.now
        var nextFetch = ContinuousClock.now
        var isFetching = false
        var waiters: [@Sendable (Outcome) -> Void] = []

        var validTicket: Ticket? { ticket.flatMap { $0.end > .now ? $0 : nil } }
    }

    /// The time after a refusal in which the KDC is not asked again.
    private static let pause = Duration.seconds(5)

    /// The thread for logins with tickets that are here.
    let logins = KerberosQueue()
    private let fetches = KerberosQueue()
    private let user: User
    private let entries = Mutex<[KerberosService: Entry]>([:])

    /// Creates an empty store, without a call of the library.
    package init(_ user: User) { self.user = user }

    /// Begins to get the tickets that are missing or due, and returns why earlier attempts have failed.
    package func keep(_ services: Set<KerberosService>) -> [KerberosFailure] {
        entries.withLock { entries in
            entries = entries.filter {
                services.contains($0.key) || $0.value.isFetching || $0.value.nextFetch > .now
            }
            for service in services { fetchIfDue(service, &entries[service, default: Entry()]) }
            return services.compactMap { entries[$0]?.failure }
        }
    }

    /// Renews a ticket, because its service has refused it and may have a new key.
    ///
    /// The first refusal asks the KDC at once, and further ones after a pause.
    package func doubt(_ service: KerberosService) {
        entries.withLock { entries in
            guard var entry = entries[service] else { return }
            entry.nextFetch = min(entry.nextFetch, entry.lastFetch + Self.pause)
            if entry.lastDoubt.map({ $0 + Self.pause <= .now }) ?? true { entry.nextFetch = .now }
            entry.lastDoubt = .now
            fetchIfDue(service, &entry)
            entries[service] = entry
        }
    }

    /// Calls `done` when no call to the KDC is under way for a service.
    package func afterRenewal(of service: KerberosService, _ done: @escaping @Sendable () -> Void) {
        let waits = entries.withLock { entries in
            guard entries[service]?.isFetching == true else { return false }
            entries[service]?.waiters.append { _ in done() }
            return true
        }
        if !waits { done() }
    }

    /// Calls `done` with a valid ticket: at once if there is one, else after the answer of the KDC.
    func ticket(for service: KerberosService, _ done: @escaping @Sendable (Outcome) -> Void) {
        let known = entries.withLock { entries -> Outcome? in
            var entry = entries[service] ?? Entry()
            defer { entries[service] = entry }
            let ticket = entry.validTicket
            fetchIfDue(service, &entry)
            if let ticket { return .success(ticket) }
            if let failure = entry.failure, !entry.isFetching { return .failure(failure) }
            entry.waiters.append(done)
            return nil
        }
        if let known { done(known) }
    }

    private func fetchIfDue(_ service: KerberosService, _ entry: inout Entry) {
        guard !entry.isFetching, entry.nextFetch <= .now else { return }
        entry.isFetching = true
        fetches.run { [self] in
            fetched(service, Outcome { () throws(KerberosFailure) in try fetch(service) })
        }
    }

    private func fetched(_ service: KerberosService, _ outcome: Outcome) {
        let waiters = entries.withLock { entries in
            var entry = Entry(
                ticket: entries[service]?.ticket, lastDoubt: entries[service]?.lastDoubt)
            switch outcome {
            case .success(let ticket):
                entry.ticket = ticket
                // An early renewal leaves most of a ticket's life for an outage of the KDC.
                entry.nextFetch += min((ticket.end - entry.nextFetch) / 2, .seconds(3600))
            case .failure(let failure):
                entry.failure = failure
                entry.nextFetch += failure.isTemporary ? .seconds(1) : Self.pause
            }
            return entries.updateValue(entry, forKey: service)?.waiters ?? []
        }
        for waiter in waiters { waiter(outcome) }
    }

    private func fetch(_ service: KerberosService) throws(KerberosFailure) -> Ticket {
        let name = try service.principal()
        let credential: Credential
        do {
            // For a principal that the keytab lacks, the library would blame its cache.
            if let principal = user.principal, let keytab = user.keytab {
                _ = try Credential(accepting: principal, keytab: keytab, replayCache: nil)
            }
            credential = try Credential(user)
        } catch {
            let source = user.keytab.map { "the keytab \($0)" } ?? "the ticket cache"
            throw error.about("\(user.principal ?? "the user") cannot log in with \(source)")
        }
        return try fetch(name, credential)
    }

    /// Puts the ticket into the cache of the credential, by a login that is never sent.
    private func fetch(_ name: String, _ credential: Credential) throws(KerberosFailure) -> Ticket {
        do {
            let seconds = try SecurityContext().initiate(credential, service: name, []).seconds
            return Ticket(
                credential: credential, service: name, end: .now + .seconds(max(seconds, 2) - 2))
        } catch {
            throw error.about("no ticket for \(name)")
        }
    }
}
