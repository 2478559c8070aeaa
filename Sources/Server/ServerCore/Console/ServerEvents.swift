import AviaryRecords

/// What has happened to a server since its start, for the console.
package struct ServerEvent: Equatable, Sendable {
    /// The time in milliseconds since 1970, by the clock of this server.
    package var time: Int64
    /// What the server did, such as `became the leader`.
    package var text: String

    /// Creates an event that another server has reported.
    package init(time: Int64, text: String) {
        self.time = time
        self.text = text
    }
}

/// The last events of a server, the oldest first.
struct ServerEvents {
    static let countMax = 50
    private static let roleCountMax = 200

    private(set) var all: [ServerEvent] = []
    /// The last roles, each with the monotonic time of its beginning.
    private(set) var roles: [(time: Int64, role: ReplicaRole)] = []
    /// The servers that follow this one.
    private var learners: Set<ServerID> = []
    /// The servers that this one has lost since it became the leader.
    private var lost: Set<ServerID> = []

    mutating func note(_ text: String, _ now: Moment) {
        if all.count == ServerEvents.countMax { all.removeFirst() }
        all.append(ServerEvent(time: now.wallMilliseconds, text: text))
    }

    /// Notes which servers the leader has lost, and which are back.
    mutating func noteLearners(_ present: [ServerID], _ now: Moment) {
        let present = Set(present)
        guard present != learners else { return }
        for server in learners.subtracting(present).sorted() {
            note("lost server \(server)", now)
            lost.insert(server)
        }
        for server in present.sorted() where lost.remove(server) != nil {
            note("has server \(server) back", now)
        }
        learners = present
    }

    mutating func noteRole(_ role: ReplicaRole, _ now: Moment) {
        (learners, lost) = ([], [])
        if roles.count == ServerEvents.roleCountMax { roles.removeFirst() }
        roles.append((now.monotonicMilliseconds, role))
        switch role {
        case .standalone: note("serves alone", now)
        case .looking: note("looks for a leader", now)
        case .leading: note("became the leader", now)
        case .following(let leader): note("follows server \(leader)", now)
        case .observing(let leader): note("observes, with server \(leader) as the leader", now)
        case .failed: note("has failed", now)
        }
    }

    /// Notes other members than before.
    mutating func noteMembers(_ former: Membership, _ new: Membership, _ now: Moment) {
        guard !former.members.isEmpty, former.members != new.members else { return }
        func text(_ ids: [ServerID]) -> String {
            ids.map(\.description).joined(separator: ", ")
        }
        let observers = new.observers.isEmpty ? "" : "; observers: \(text(new.observers))"
        note("has new members: \(text(new.voters))\(observers)", now)
    }
}
