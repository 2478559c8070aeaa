package import AviaryRecords
package import Formats

/// A difference between a folder and an ensemble, as what an import does about it.
package struct TreeChange: Equatable, Sendable {
    /// The kinds of differences.
    package enum Kind: String, Sendable {
        /// The znode is only in the folder.
        case create
        /// The znode has other data.
        case data
        /// The znode has another access control list.
        case acl
        /// The znode is only in the ensemble.
        case delete
    }

    /// The kind of difference.
    package var kind: Kind
    /// The path of the znode.
    package var path: Path

    /// The change on one line: `+` for a new znode, `-` for a deleted one, `~` for another value.
    package var text: String {
        switch kind {
        case .create: "+ \(path)"
        case .data: "~ \(path) data"
        case .acl: "~ \(path) ACL"
        case .delete: "- \(path)"
        }
    }

    /// The change as JSON.
    package var json: JSONValue {
        .fields(["change": .string(kind.rawValue), "path": .string(path.description)])
    }
}

/// A write that makes a znode equal to its file.
enum ZnodeEdit: Equatable, Sendable {
    case create(data: [UInt8]?, acl: [ACL])
    case setACL([ACL])
    case setData([UInt8]?)

    var kind: TreeChange.Kind {
        switch self {
        case .create: .create
        case .setACL: .acl
        case .setData: .data
        }
    }

    /// Returns the writes that make `found` equal to `wanted`, in their order.
    ///
    /// `acl` is the ACL that the folder demands; nil if it demands none. It comes first, so that
    /// no client reads the new data by the old rights.
    static func edits(
        from found: ZnodeFound?, to wanted: ZnodeOnDisk, acl: [ACL]?
    ) -> [ZnodeEdit] {
        guard let found else { return [.create(data: wanted.data, acl: acl ?? ACL.open)] }
        var edits: [ZnodeEdit] = []
        if let acl, !acl.isEquivalent(to: found.acl) { edits.append(.setACL(acl)) }
        if found.data != wanted.data { edits.append(.setData(wanted.data)) }
        return edits
    }
}
