public import AviaryClient
import AviaryRecipeMachines
public import AviaryRecords

/// The names of the znodes below an election.
///
/// They decide with which clients of other libraries the candidates compete. Clients of this library
/// respect all of these names.
@nonexhaustive
public enum ElectionNames: Equatable, Sendable {
    /// The names of Curator's `LeaderLatch`.
    case curator
    /// The names of Curator's `LeaderSelector`.
    case curatorSelector
    /// The names of kazoo's `Election`.
    case kazoo

    var marker: ContenderMarker {
        switch self {
        case .curator: .latch
        case .curatorSelector: .mutex
        case .kazoo: .kazooLock
        }
    }
}

/// An election: at most one of its candidates leads at any time.
///
/// Candidates lead in the order in which they came.
public struct LeaderElection: Sendable {
    private let contest: Contest
    private let names: ElectionNames

    /// Describes the election at `path`; this sends no request.
    ///
    /// All candidates must give the same path. Missing znodes are created. Other clients can read
    /// `identity`, for example the address of this service.
    public init(
        _ client: ZooKeeperClient, _ path: Path, names: ElectionNames = .curator,
        identity: String = "", acl: [ACL] = ACL.open
    ) {
        self.contest = Contest(client: client, folder: path, identity: identity, acl: acl)
        self.names = names
    }

    /// Becomes a candidate, and waits until this client leads.
    ///
    /// The limit and the errors are those of `DistributedLock.acquire(_:within:)`.
    public func lead(within limit: Duration? = nil) async throws(RecipeError) -> Lease {
        try await contest.enter(names.marker, within: limit)
    }

    /// Becomes a candidate, and runs `body` while this client leads.
    ///
    /// If another client may lead, this cancels `body`, waits for its end, and throws the reason.
    public func withLeadership<Value: Sendable>(
        within limit: Duration? = nil, _ body: @escaping @Sendable (Lease) async throws -> Value
    ) async throws -> Value {
        try await lead(within: limit).guarding(body)
    }

    /// Returns the candidates, the leader first.
    public func candidates() async throws(RecipeError) -> [Contender] {
        try await contest.contenders()
    }
}
