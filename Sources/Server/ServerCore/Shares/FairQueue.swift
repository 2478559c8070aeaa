import AviaryRecords
import HeapModule

/// The connections that wait for one resource, in a fair order.
///
/// The owner that has used least comes first, and among its connections the one that has used least.
/// This is start-time fair queueing on two levels. A connection pays after its turn, so the server
/// need not estimate costs.
struct FairQueue {
    /// The use of one owner, or of one connection.
    private final class Account<Subject> {
        var subject: Subject
        var used = Int.min
        /// The number of the account's entry in its line; nil if the account does not wait.
        var ticket: Int?

        init(_ subject: Subject) { self.subject = subject }
    }

    private struct Owner {
        let identity: Identity
        var connectionCount = 0
        var line = Line<ConnectionID>()
    }

    /// Waiting accounts, the one with the least use first.
    private struct Line<Subject> {
        private struct Entry: Comparable {
            let used: Int
            let ticket: Int
            let account: Account<Subject>

            static func == (one: Entry, other: Entry) -> Bool { one.ticket == other.ticket }
            static func < (one: Entry, other: Entry) -> Bool {
                (one.used, one.ticket) < (other.used, other.ticket)
            }
        }

        /// An entry stays here after its account has left or paid, until it reaches the top.
        private var entries = Heap<Entry>()
        /// The use of the account that came first last time.
        private var clock = 0
        private var lastTicket = 0
        private(set) var count = 0

        mutating func add(_ account: Account<Subject>, lead: Int) {
            guard account.ticket == nil else { return }
            account.used = max(account.used, clock - lead)
            count += 1
            insert(account)
        }

        private mutating func insert(_ account: Account<Subject>) {
            lastTicket += 1
            account.ticket = lastTicket
            entries.insert(Entry(used: account.used, ticket: lastTicket, account: account))
        }

        mutating func remove(_ account: Account<Subject>) {
            guard account.ticket != nil else { return }
            account.ticket = nil
            count -= 1
            guard entries.count > 2 * count + 16 else { return }
            entries = Heap(entries.unordered.filter { $0.ticket == $0.account.ticket })
        }

        mutating func first() -> Account<Subject>? {
            while let entry = entries.min {
                let isWaiting = entry.ticket == entry.account.ticket
                if isWaiting, entry.used == entry.account.used {
                    clock = max(clock, entry.used)
                    return entry.account
                }
                entries.removeMin()
                if isWaiting { insert(entry.account) }
            }
            return nil
        }
    }

    /// The most credit that an idle account saves up.
    ///
    /// With it, a light client passes all heavy ones.
    private let lead: Int
    private var line = Line<Owner>()
    private var owners: [Identity: Account<Owner>] = [:]
    /// The open connections that have waited here at least once.
    private var members: [ConnectionID: (own: Account<ConnectionID>, owner: Account<Owner>)] = [:]
    /// The number of waiting connections.
    private(set) var count = 0

    init(lead: Int) { self.lead = lead }

    var isEmpty: Bool { count == 0 }

    /// Lets a connection wait, in the share of a user or an address.
    mutating func add(_ id: ConnectionID, of identity: Identity) {
        if members[id]?.owner.subject.identity != identity {
            forget(id)
            let owner = owners[identity] ?? Account(Owner(identity: identity))
            owner.subject.connectionCount += 1
            owners[identity] = owner
            members[id] = (Account(id), owner)
        }
        guard let (own, owner) = members[id], own.ticket == nil else { return }
        owner.subject.line.add(own, lead: lead)
        line.add(owner, lead: lead)
        count += 1
    }

    /// Returns the connection whose turn is next.
    mutating func first() -> ConnectionID? { line.first()?.subject.line.first()?.subject }

    /// Ends the wait of a connection.
    mutating func remove(_ id: ConnectionID) {
        guard let (own, owner) = members[id], own.ticket != nil else { return }
        owner.subject.line.remove(own)
        if owner.subject.line.count == 0 { line.remove(owner) }
        count -= 1
    }

    /// Adds to the use of a connection and of its owner.
    ///
    /// Use is free while no connection waits.
    func charge(_ id: ConnectionID, _ amount: Int) {
        guard !isEmpty, let (own, owner) = members[id] else { return }
        own.used += amount
        owner.used += amount
    }

    /// Drops the account of a closed connection.
    mutating func forget(_ id: ConnectionID) {
        remove(id)
        guard let owner = members.removeValue(forKey: id)?.owner else { return }
        owner.subject.connectionCount -= 1
        if owner.subject.connectionCount == 0 { owners[owner.subject.identity] = nil }
    }
}
