import AviaryJute
import AviaryRecords
import Configuration

// What the `AccessPolicy` changes about writes. The transactions stay ordinary ones.

extension Preparation {
    /// Throws unless the client may create or delete a child; `path` is nil if it gets a sequence number.
    func require(
        _ permission: Permissions, for path: Path?, below parent: PendingZnode, _ context: Context
    ) throws(ErrorCode) {
        if path == AccessPolicy.path, !context.credentials.contains(where: { $0.scheme == "super" })
        {
            throw .noAuth
        }
        do { try require(permission, on: parent, context) } catch {
            guard let path else { throw error }
            for own in policy.applications.all where own.isProved(by: context.credentials) {
                if own.paths.contains(path) { return }
                // Applications create all znodes above their own, and expect this error.
                if permission == .create, own.paths.contains(where: { $0.isWithin(path) }),
                    pending.znode(path, in: context.tree) != nil
                {
                    throw .nodeExists
                }
            }
            throw error
        }
    }
}
