public import AviaryClient
public import AviaryRecipeMachines
public import AviaryRecords

/// A value that running services follow: the data of one znode.
public struct ConfigurationValue: Sendable {
    private let client: ZooKeeperClient
    private let path: Path
    private let acl: [ACL]

    /// Describes the value at `path`; this sends no request.
    public init(_ client: ZooKeeperClient, _ path: Path, acl: [ACL] = ACL.open) {
        self.client = client
        self.path = path
        self.acl = acl
    }

    /// The value, now and after each change; nil while the znode does not exist.
    public var changes: ChangeSequence<CachedZnode?> {
        ChangeSequence(client, path, depthMax: 0) { [path] in $0[path] }
    }

    /// Reads the value; nil if the znode does not exist.
    ///
    /// The value includes each change that any client has completed before this call, unless the
    /// server is read-only.
    public func current() async throws(RecipeError) -> CachedZnode? {
        do throws(ZooKeeperError) {
            try await client.catchUp(path)
            let znode = try await client.getData(path)
            return CachedZnode(data: znode.data ?? [], stat: znode.stat)
        } catch {
            if error.code == .noNode { return nil }
            throw RecipeError(error, path)
        }
    }

    /// Replaces the value that the caller has seen; nil stands for no value.
    ///
    /// Returns false, and changes nothing, if another client has changed the value since. Throws
    /// `uncertain` if the limit, a cancellation or the end of the session leaves open whether the
    /// change has happened.
    public func replace(
        _ old: CachedZnode?, with data: [UInt8], within limit: Duration? = nil
    ) async throws(RecipeError) -> Bool {
        let steps = ReplaceProcedure(
            path: path, data: data, version: old?.stat.version, acl: acl)
        return try await client.perform(steps, at: path, within: limit)
    }
}
