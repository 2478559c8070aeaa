public import AviaryClient
import AviaryRecipeMachines
public import AviaryRecords

/// Whether other clients can hold a lock at the same time.
@nonexhaustive
public enum LockMode: Equatable, Sendable {
    /// No other client holds the lock.
    case exclusive
    /// Other clients with `.shared` can hold the lock too.
    case shared
}

/// The names of the znodes below a lock.
///
/// They decide which clients of other libraries respect the lock. Clients of this library respect
/// all of these names.
@nonexhaustive
public enum LockNames: Equatable, Sendable {
    /// The names of Curator's `InterProcessMutex`, and for `.shared` those of its read lock.
    case curator
    /// The names of Curator's `InterProcessReadWriteLock`.
    case curatorReadWrite
    /// The names of kazoo's `Lock`, `WriteLock` and `ReadLock`.
    case kazoo

    func marker(_ mode: LockMode) -> ContenderMarker {
        switch (self, mode) {
        case (.curator, .exclusive): .mutex
        case (.curatorReadWrite, .exclusive): .write
        case (.curator, .shared), (.curatorReadWrite, .shared): .read
        case (.kazoo, .exclusive): .kazooLock
        case (.kazoo, .shared): .kazooRead
        }
    }
}

/// A lock that clients on any number of hosts respect.
///
/// Clients get the lock in the order in which they ask. The lock is not reentrant: a second
/// `acquire` waits for the first lease, also in the same task.
public struct DistributedLock: Sendable {
    private let contest: Contest
    private let names: LockNames

    /// Describes the lock at `path`; this sends no request.
    ///
    /// All users of the lock must give the same path. Missing znodes are created. Other clients can
    /// read `identity`, for example the name of this host.
    public init(
        _ client: ZooKeeperClient, _ path: Path, names: LockNames = .curator,
        identity: String = "", acl: [ACL] = ACL.open
    ) {
        self.contest = Contest(client: client, folder: path, identity: identity, acl: acl)
        self.names = names
    }

    /// Waits for the lock.
    ///
    /// Throws `timedOut` if other clients hold the lock for longer than `limit`; a limit of zero
    /// does not wait for them. The ensemble may take two seconds to answer, also with a shorter
    /// limit. Without a limit the call also waits until a server can be reached.
    ///
    /// If the task is cancelled, the client leaves the queue, and the call throws `cancelled`.
    public func acquire(
        _ mode: LockMode = .exclusive, within limit: Duration? = nil
    ) async throws(RecipeError) -> Lease {
        try await contest.enter(names.marker(mode), within: limit)
    }

    /// Runs `body` while this client holds the lock.
    ///
    /// If the lock is lost, this cancels `body`, waits for its end, and throws the reason.
    public func withLock<Value: Sendable>(
        _ mode: LockMode = .exclusive, within limit: Duration? = nil,
        _ body: @escaping @Sendable (Lease) async throws -> Value
    ) async throws -> Value {
        try await acquire(mode, within: limit).guarding(body)
    }

    /// Returns the clients that hold the lock or wait for it, the first one first.
    public func contenders() async throws(RecipeError) -> [Contender] {
        try await contest.contenders()
    }
}
