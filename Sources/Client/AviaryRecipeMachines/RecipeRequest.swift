package import AviaryJute
package import AviaryRecords

// What recipes ask the ensemble, and what it answers. A driver turns these values into requests of
// its client; the simulator encodes them itself.

/// How long a znode exists, and whether the server adds a number to its name.
package enum ZnodeKind: Hashable, Sendable {
    case persistent
    case persistentSequential
    case ephemeral
    case ephemeralSequential
    /// The server deletes the znode some time after its last child was deleted.
    case container
}

/// A change that is part of a transaction.
package enum RecipeChange: Hashable, Sendable {
    case create(Path, data: [UInt8], acl: [ACL], ZnodeKind)
    case delete(Path, version: Int32)
    case setData(Path, data: [UInt8], version: Int32)
}

/// A request of a recipe.
package enum RecipeRequest: Hashable, Sendable {
    case create(Path, data: [UInt8], acl: [ACL], ZnodeKind)
    case delete(Path, version: Int32 = -1)
    case setData(Path, data: [UInt8], version: Int32)
    case getData(Path, watch: Bool)
    case exists(Path, watch: Bool)
    case children(Path, watch: Bool)
    /// Performs all changes or none.
    case commit([RecipeChange])
    /// Makes the server catch up with the leader.
    ///
    /// The reply also proves that the leader knew the session after the request was sent.
    case sync(Path)
    /// Like `sync`, but it proves nothing, and succeeds at once on a read-only server.
    ///
    /// A recipe sends it before a read whose result the caller gets.
    case catchUp(Path)

    /// Whether the server needs a quorum to answer.
    var isForQuorum: Bool {
        switch self {
        case .create, .delete, .setData, .commit, .sync: true
        case .getData, .exists, .children, .catchUp: false
        }
    }

    /// Whether the request changes nothing, so that a repetition does no harm.
    var isRead: Bool {
        switch self {
        case .create, .delete, .setData, .commit: false
        case .getData, .exists, .children, .sync, .catchUp: true
        }
    }

    /// Whether the request has set a watch if this is its reply.
    func isWatchLeft(after reply: RecipeReply) -> Bool {
        guard case .failed = reply else {
            switch self {
            case .getData(_, let watch), .exists(_, let watch), .children(_, let watch):
                return watch
            case .create, .delete, .setData, .commit, .sync, .catchUp: return false
            }
        }
        return false
    }
}

/// The answer to a request of a recipe.
package enum RecipeReply: Equatable, Sendable {
    /// The znode was created: its path, with the number of a sequential znode, and its stat.
    case created(Path, Stat)
    /// The data was replaced.
    case changed(Stat)
    case data([UInt8], Stat)
    /// The answer to `exists`; nil if the znode does not exist.
    case existence(Stat?)
    case children([ByteString], Stat)
    /// All changes were performed; each creation has its path here.
    case committed([Path?])
    /// The answer to `delete`, `sync` and `catchUp`.
    case done
    /// The request failed.
    ///
    /// After `connectionLoss` the server may have performed it.
    case failed(ErrorCode)
}
