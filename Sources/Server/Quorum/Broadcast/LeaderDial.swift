import AviaryRecords

/// Decides which address a learner dials, when, and when it gives up.
///
/// An observer prefers followers that serve observers. The leader may need a moment before it
/// listens, so a refused dial is repeated.
struct LeaderDial {
    let leader: ServerID
    private let isObserver: Bool
    /// The server that is dialed or followed: the leader, or an observer master.
    private(set) var master: ServerID
    private var firstDial: Int64
    /// When to dial next; nil after the dial has begun.
    private var nextDial: Int64?
    private var deadline: Int64
    /// How many observer masters were dialed in this round.
    private var mastersDialed = 0
    /// How many of the leader's addresses did not answer at all.
    private var silentAddresses = 0

    init(leader: ServerID, isObserver: Bool, at start: Int64) {
        self.leader = leader
        self.master = leader
        self.isObserver = isObserver
        self.firstDial = start
        self.nextDial = start
        self.deadline = start
    }

    /// Whether a dial has begun.
    var hasBegun: Bool { nextDial == nil }

    var nextDeadline: Int64 { nextDial ?? deadline }

    func isDue(now: Int64) -> Bool { nextDial.map { $0 <= now } ?? false }

    /// Begins a dial.
    ///
    /// Returns the address; nil if the configuration has none of the leader.
    mutating func begin(_ context: inout PeerContext) -> Endpoint? {
        guard let endpoint = nextEndpoint(&context) else { return nil }
        nextDial = nil
        deadline = context.now + min(patience(context), max(context.initTime, 1))
        return endpoint
    }

    /// Begins to dial the same leader again.
    mutating func restart(now: Int64) {
        firstDial = now
        nextDial = now
    }

    /// Returns how long to wait for a dial: less if the server has another address to try.
    private func patience(_ context: PeerContext) -> Int64 {
        let count = context.quorumEndpoints(of: master).count
        let isLast = master == leader && silentAddresses + 1 >= count
        return count > 1 && !isLast ? context.addressPatience : context.settings.connectTimeout
    }

    /// Returns the next address to dial: the leader's, or for an observer first that of each
    /// observer master.
    ///
    /// Rotates the start, so that an observer does not retry the master that just failed.
    private mutating func nextEndpoint(_ context: inout PeerContext) -> Endpoint? {
        let masters = isObserver ? context.observerMasters(except: leader) : []
        guard mastersDialed < masters.count else {
            mastersDialed = 0
            master = leader
            return context.preferred(of: context.quorumEndpoints(of: leader), leader)
        }
        mastersDialed += 1
        context.masterDialCount &+= 1
        let turn =
            UInt(truncatingIfNeeded: context.settings.myID.rawValue) &+ context.masterDialCount
        let chosen = masters[Int(turn % UInt(masters.count))]
        master = chosen.id
        return chosen.place
    }

    /// Plans the next dial after a refused one.
    ///
    /// Returns the reason to give up; nil if there is a next dial.
    mutating func refused(_ context: inout PeerContext) -> EndReason? {
        let patience = min(context.settings.leaderPatience, context.initTime)
        let waited = context.now - firstDial
        if master != leader {
            let areMastersLeft = mastersDialed < context.observerMasters(except: leader).count
            // Followers of a new leader open their ports for observers a little later. Give them
            // that time before asking the leader itself.
            if areMastersLeft || waited >= patience / 2 {
                nextDial = context.now
                return nil
            }
            mastersDialed = 0
        } else if waited >= patience {
            return .dialRefused(leader: leader)
        } else {
            context.preferNext(of: context.quorumEndpoints(of: leader), leader)
        }
        nextDial =
            context.now + max(FailoverTimes.quorumRedial, context.settings.observerReconnectDelay)
        return nil
    }

    /// Whether the present dial has had no answer for too long.
    func isOverdue(now: Int64) -> Bool { hasBegun && now >= deadline }

    /// Plans the next dial after one without an answer.
    ///
    /// Returns the reason to give up; nil if there is a next dial.
    mutating func timedOut(_ context: inout PeerContext) -> EndReason? {
        if master == leader {
            let endpoints = context.quorumEndpoints(of: leader)
            silentAddresses += 1
            guard silentAddresses < endpoints.count else {
                return .dialUnanswered(leader: leader)
            }
            context.preferNext(of: endpoints, leader)
            firstDial = context.now
        }
        nextDial = context.now
        return nil
    }
}
