public import AviaryClient
import AviaryRecipeMachines
public import AviaryRecords

/// A barrier that holds up clients while it is closed.
///
/// The barrier is closed while its znode exists, as in Curator's `DistributedBarrier` and kazoo's
/// `Barrier`.
public struct DistributedBarrier: Sendable {
    private let client: ZooKeeperClient
    private let path: Path
    private let acl: [ACL]

    /// Describes the barrier at `path`; this sends no request.
    public init(_ client: ZooKeeperClient, _ path: Path, acl: [ACL] = ACL.open) {
        self.client = client
        self.path = path
        self.acl = acl
    }

    /// Closes the barrier, or leaves it closed.
    ///
    /// Throws `uncertain` if a cancellation or the end of the session leaves open whether the barrier
    /// was closed.
    public func close() async throws(RecipeError) {
        try await client.perform(CloseProcedure(path, acl: acl), at: path)
    }

    /// Opens the barrier; returns whether it was closed.
    ///
    /// Of several clients that open it at the same time, one gets `true`. Throws `uncertain` if a
    /// cancellation or the end of the session leaves open whether the barrier was opened.
    @discardableResult
    public func open() async throws(RecipeError) -> Bool {
        try await client.perform(OpenProcedure(path), at: path)
    }

    /// Waits until the barrier is open.
    ///
    /// A client that waits after another one has closed the barrier does not pass, also if both are
    /// connected to different servers.
    ///
    /// Throws `timedOut` if this takes longer than `limit`.
    public func wait(within limit: Duration? = nil) async throws(RecipeError) {
        try await client.perform(AbsenceProcedure(path), at: path, within: limit)
    }
}

/// A barrier at which clients begin a task together and end it together.
///
/// Clients with Curator's `DistributedDoubleBarrier` or kazoo's `DoubleBarrier` can take part.
public struct DoubleBarrier: Sendable {
    private let client: ZooKeeperClient
    private let path: Path
    private let memberCount: Int
    private let acl: [ACL]
    private let id = RandomID.next()
    private let calls = Succession()

    /// Describes one member of the barrier at `path`; this sends no request.
    public init(
        _ client: ZooKeeperClient, _ path: Path, memberCount: Int, acl: [ACL] = ACL.open
    ) {
        self.client = client
        self.path = path
        self.memberCount = memberCount
        self.acl = acl
    }

    /// Waits until `memberCount` members have entered.
    ///
    /// If the limit passes or the task is cancelled, this member has not entered. Its znode can stay
    /// for a moment, and counts as a member until it is removed. So try again with the same
    /// `DoubleBarrier`: its next call waits for the removal.
    public func enter(within limit: Duration? = nil) async throws(RecipeError) {
        let steps = EnterProcedure(
            folder: path, id: id, countMin: memberCount, data: [], acl: acl)
        try await client.perform(steps, at: path, within: limit, in: calls)
    }

    /// Waits until all members have left.
    ///
    /// This member has left also if the limit passes or the task is cancelled.
    public func leave(within limit: Duration? = nil) async throws(RecipeError) {
        let steps = LeaveProcedure(folder: path, id: id)
        try await client.perform(steps, at: path, within: limit, in: calls)
    }
}
