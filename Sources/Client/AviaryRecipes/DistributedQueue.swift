public import AviaryClient
import AviaryJute
import AviaryRecipeMachines
public import AviaryRecords

/// A queue from which each item is taken by one client.
///
/// An item is put and taken exactly once, also if the connection is lost. A client that ends after
/// it has taken an item takes it along. For this the client creates a short-lived znode below
/// `PATH.receipts` with each change.
public struct DistributedQueue: Sendable {
    /// The names of the items.
    ///
    /// They decide which clients of other libraries use the same queue.
    @nonexhaustive
    public enum Names: Equatable, Sendable {
        /// The names of Curator's `SimpleDistributedQueue`.
        case curator
        /// The names of kazoo's `Queue`; items have its usual priority of 100.
        case kazoo
    }

    private let client: ZooKeeperClient
    private let path: Path
    private let names: Names
    private let acl: [ACL]

    /// Describes the queue at `path`; this sends no request.
    public init(
        _ client: ZooKeeperClient, _ path: Path, names: Names = .curator, acl: [ACL] = ACL.open
    ) {
        self.client = client
        self.path = path
        self.names = names
        self.acl = acl
    }

    /// Kazoo creates a missing folder only at its first call, so the folder must stay.
    private var folderKind: ZnodeKind { names == .kazoo ? .persistent : .container }

    /// Appends an item.
    ///
    /// Throws `uncertain` if the limit, a cancellation or the end of the session leaves open whether
    /// this has happened.
    public func put(_ item: [UInt8], within limit: Duration? = nil) async throws(RecipeError) {
        let prefix: ByteString = names == .curator ? "qn-" : "entry-100-"
        let steps = PutProcedure(
            folder: path, prefix: prefix, data: item, acl: acl, folderKind: folderKind)
        try await client.perform(steps, at: path, within: limit)
    }

    /// Removes the first item and returns it; waits while the queue is empty.
    ///
    /// Throws `timedOut` if no item comes within `limit`; a limit of zero does not wait for one.
    /// Throws `uncertain` if the client has lost its connection and may have removed an item.
    public func take(within limit: Duration? = nil) async throws(RecipeError) -> [UInt8] {
        let prefix: ByteString = names == .curator ? "qn-" : "entry-"
        let steps = TakeProcedure(folder: path, prefix: prefix, acl: acl, folderKind: folderKind)
        return try await client.perform(steps, at: path, within: limit)
    }
}
