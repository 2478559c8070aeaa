public import AviaryJute

/// A host and a port.
///
/// The host is a name or a literal address, and is resolved at every dial.
public struct Endpoint: Hashable, Sendable {
    /// A host name, or an IPv4 or IPv6 address without brackets.
    public var host: ByteString
    /// The port, from 1 to 65535.
    public var port: UInt16

    /// Makes an endpoint from a host and a port.
    public init(host: ByteString, port: UInt16) {
        self.host = host
        self.port = port
    }
}

extension Endpoint: CustomStringConvertible {
    /// The endpoint as `host:port`, with an IPv6 address in brackets.
    public var description: String {
        let text = host.description
        return text.utf8.contains(UInt8(ascii: ":")) ? "[\(text)]:\(port)" : "\(text):\(port)"
    }
}

/// Whether a member votes.
public enum MemberRole: Hashable, Sendable {
    /// The member votes in elections and counts in quorums.
    case participant
    /// The member receives all transactions but never votes.
    case observer
}

/// One server in the ensemble's configuration.
public struct Member: Hashable, Sendable {
    /// The id of the server.
    public var id: ServerID
    /// The address where learners connect to the server while it leads.
    public var quorum: Endpoint
    /// The address where other servers connect for elections.
    public var election: Endpoint
    /// The address for clients, if the configuration has one.
    public var client: Endpoint?
    /// The address for clients with TLS, if the configuration has one (ZooKeeper 3.10).
    public var secureClient: Endpoint?
    /// The role of the server: participant or observer.
    public var role: MemberRole
    /// The server's other addresses, which are rarely used (`multiAddress.enabled`).
    public private(set) var further: [Address] = []

    /// A host of a server, with its ports for other servers.
    public struct Address: Hashable, Sendable {
        /// The address where learners connect to the server while it leads.
        public var quorum: Endpoint
        /// The address where other servers connect for elections.
        public var election: Endpoint

        /// Makes an address from its two endpoints.
        public init(quorum: Endpoint, election: Endpoint) {
            self.quorum = quorum
            self.election = election
        }
    }

    /// Makes a member with one address.
    public init(
        id: ServerID, quorum: Endpoint, election: Endpoint, client: Endpoint?, role: MemberRole
    ) {
        self.id = id
        self.quorum = quorum
        self.election = election
        self.client = client
        self.role = role
    }

    /// Makes a member with several addresses in any order; nil if there are none.
    ///
    /// The member keeps them sorted by host, because Apache ZooKeeper writes them in that order.
    public init?(id: ServerID, addresses: [Address], client: Endpoint?, role: MemberRole) {
        let sorted = Set(addresses).sorted {
            if $0.quorum.host != $1.quorum.host {
                return $0.quorum.host.bytes.lexicographicallyPrecedes($1.quorum.host.bytes)
            }
            return ($0.quorum.port, $0.election.port) < ($1.quorum.port, $1.election.port)
        }
        guard let first = sorted.first else { return nil }
        self.init(
            id: id, quorum: first.quorum, election: first.election, client: client, role: role)
        self.further = Array(sorted.dropFirst())
    }

    /// All addresses of the server.
    public var addresses: [Address] { [Address(quorum: quorum, election: election)] + further }
    /// All addresses where learners connect to the server while it leads.
    public var quorumEndpoints: [Endpoint] { [quorum] + further.map(\.quorum) }
    /// All addresses where other servers connect for elections.
    public var electionEndpoints: [Endpoint] { [election] + further.map(\.election) }
}

/// One version of the ensemble's configuration: its members, their roles and their weights.
///
/// The `Configuration` target reads and writes the text forms; the `Quorum` target computes
/// quorums.
public struct Membership: Equatable, Sendable {
    /// The zxid with which a leader established this version; 0 before the first one did.
    public var version: Int64
    /// The members, ascending by id, each id once.
    public var members: [Member] { didSet { voters = Membership.voters(of: members) } }
    /// The ids of the voters, ascending.
    ///
    /// Stored, because a leader needs them for every acknowledgement.
    public private(set) var voters: [ServerID]
    /// The servers of each group, by group number, for hierarchical quorums.
    ///
    /// Empty for plain majorities.
    public var groups: [Int64: [ServerID]]
    /// The weights other than 1, for hierarchical quorums.
    public var weights: [ServerID: Int64]
    /// Whether the configuration uses groups or weights.
    public var isHierarchical: Bool

    /// Makes a configuration; `members` may be in any order.
    public init(
        version: Int64, members: [Member], groups: [Int64: [ServerID]] = [:],
        weights: [ServerID: Int64] = [:], isHierarchical: Bool = false
    ) {
        self.version = version
        let sorted = members.sorted { $0.id < $1.id }
        self.members = sorted
        self.voters = Membership.voters(of: sorted)
        self.groups = groups
        // Apache ZooKeeper also writes weights of 1. A configuration with them equals one without.
        self.weights = weights.filter { $0.value != 1 }
        self.isHierarchical = isHierarchical
    }

    /// Returns the member with this id; nil if there is none.
    public func member(_ id: ServerID) -> Member? { members.first { $0.id == id } }

    private static func voters(of members: [Member]) -> [ServerID] {
        members.filter { $0.role == .participant }.map(\.id)
    }

    /// The ids of the observers, ascending.
    public var observers: [ServerID] { members.filter { $0.role == .observer }.map(\.id) }

    /// Whether a member has a port for TLS in its line, which ZooKeeper before 3.10 cannot read.
    public var hasSecureClients: Bool { members.contains { $0.secureClient != nil } }

    /// Returns whether the server `id` votes.
    public func isVoter(_ id: ServerID) -> Bool { voters.contains(id) }
}
