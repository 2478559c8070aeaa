import AviaryJute
package import AviaryRecords

/// The rule for the ACLs in the subtrees of one application.
package struct Confinement: Equatable, Sendable {
    private static let digest: ByteString = "digest"

    package let paths: [Path]
    private let owners: [Identity]
    private let readers: [Identity]
    /// What the open ACL becomes.
    private var whole: [ACL] = []

    package init(_ application: Application, among all: [Application]) {
        paths = application.paths
        owners = application.identities
        readers = all.filter { $0.reads.contains(application.name) }.flatMap(\.identities)
        whole = convert(ACL.open)
    }

    /// Returns the ACL to store: what it grants to anybody, only this application gets.
    ///
    /// Readers may read what everyone could. Entries with a password stay, because applications use them
    /// among their own clients.
    package func confined(_ acl: [ACL]) -> [ACL] {
        acl == ACL.open || acl == whole ? whole : convert(acl.isEmpty ? ACL.open : acl.original)
    }

    private func convert(_ acl: [ACL]) -> [ACL] {
        let kept = acl.filter { $0.identity.scheme == Self.digest }
        guard kept.count < acl.count else { return acl }
        let granted = Permissions(
            acl.filter { $0.identity.scheme != Self.digest }.map(\.permissions))
        var entries = kept + owners.map { ACL(permissions: granted, identity: $0) }
        if acl.contains(where: { $0.identity == .anyone && $0.permissions.contains(.read) }) {
            entries += readers.map { ACL(permissions: .read, identity: $0) }
        }
        return entries == acl ? acl : acl.notes + entries
    }
}
