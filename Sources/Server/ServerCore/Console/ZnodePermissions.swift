package import AviaryRecords
import Tree

/// A change of one znode that the console asks for.
package enum ZnodeChange: Equatable, Sendable {
    case create(data: [UInt8])
    case setData([UInt8], version: Int32)
    case delete(version: Int32)
}

extension Replica {
    /// Returns the error that a client with these credentials gets for a change; nil if its ACLs allow
    /// the change.
    ///
    /// The console changes znodes through a session from this server, which has the address of this
    /// server. So the caller's own address is checked here.
    package func refusal(
        of change: ZnodeChange, at path: Path, credentials: [Identity]
    ) -> ErrorCode? {
        let (place, permission): (Path?, Permissions) =
            switch change {
            case .create: (path.parent, .create)
            case .setData: (path, .write)
            case .delete: (path.parent, .delete)
            }
        guard let place else { return .badArguments }
        guard let index = tree.find(place) else { return .noNode }
        let isAllowed = access.allows(
            permission, acl: tree.acl(of: index), credentials: credentials)
        return isAllowed ? nil : .noAuth
    }

    /// Returns the ACL for a new child of a znode: the same as its parent has.
    package func acl(forChildOf path: Path) -> [ACL] {
        tree.find(path).map { tree.acl(of: $0) } ?? ACL.open
    }

    /// Returns those of the paths that a caller can know.
    package func visiblePaths(_ paths: [Path], credentials: [Identity]) -> [Path] {
        var visibility = Visibility(of: self, for: credentials)
        return paths.filter { visibility.path($0) == $0 }
    }
}
