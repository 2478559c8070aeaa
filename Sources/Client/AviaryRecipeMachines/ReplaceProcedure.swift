package import AviaryRecords

/// Replaces the data of a znode if no other client has changed it; returns whether it did.
package struct ReplaceProcedure: Procedure {
    let path: Path
    let data: [UInt8]
    /// The version to replace; nil if the znode must not exist yet.
    let version: Int32?
    let acl: [ACL]

    package init(path: Path, data: [UInt8], version: Int32?, acl: [ACL]) {
        self.path = path
        self.data = data
        self.version = version
        self.acl = acl
    }

    package mutating func next(_ reply: RecipeReply?, session: SessionID) -> ProcedureStep<Bool> {
        switch reply {
        case .committed: return .done(true)
        case .failed(.badVersion), .failed(.nodeExists), .failed(.noNode): return .done(false)
        case .failed(let code): return .fail(code, path)
        default: break
        }
        guard let version else {
            return .commit([.create(path, data: data, acl: acl, .persistent)])
        }
        return .commit([.setData(path, data: data, version: version)])
    }
}
