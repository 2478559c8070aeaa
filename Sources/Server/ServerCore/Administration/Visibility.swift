import AviaryJute
package import AviaryRecords
import Tree

// What a caller over HTTP may see of the tree: exactly what a client with the same credentials can
// read through the client port.

extension Replica {
    /// Returns the identities of a caller over HTTP, as a client of the client port has them.
    ///
    /// `header` is the value of `Authorization`, such as `digest user:password`. `subject` is that of
    /// the caller's certificate. A header that proves nothing adds nothing.
    package func identities(
        header: String?, address: [UInt8], subject: String?
    ) -> [Identity] {
        let own = Identity(scheme: "ip", id: ByteString(AddressCredential.text(of: address)))
        let shown = subject.map { access.identities(ofSubject: $0) } ?? []
        let proved = header.flatMap {
            credentials($0, address: address, subject: subject)
        }
        var held: [Identity] = []
        for identity in [own] + shown + (proved ?? []) where !held.contains(identity) {
            held.append(identity)
        }
        return held
    }

    /// Whether the client port serves a client with these identities at all.
    ///
    /// `enforce.auth.enabled` can demand a login.
    package func admits(_ identities: [Identity]) -> Bool { access.admits(identities) }

    /// Returns the part of a path that a client with these identities can know.
    ///
    /// To know the name of a znode, a client must be able to list the children of its parent, and to
    /// know the parent. The result is the whole path, or the last znode above it that the client can
    /// know. A parent that does not exist (any more) hides all names below it.
    package func visiblePath(_ path: Path, credentials: [Identity]) -> Path {
        var visibility = Visibility(of: self, for: credentials)
        return visibility.path(path)
    }
}

/// The permissions of one caller, for many znodes.
///
/// It remembers its decisions by ACL, and is valid until the tree changes.
struct Visibility: ~Copyable {
    private let tree: DataTree
    private let access: AccessControl
    private let credentials: [Identity]
    private var decisions: [Int64: Bool] = [:]

    init(of replica: Replica, for credentials: [Identity]) {
        self.tree = replica.tree
        self.access = replica.access
        self.credentials = credentials
    }

    /// Whether the caller may read the data of a znode, and list its children.
    mutating func canRead(_ znode: ZnodeIndex) -> Bool {
        let index = tree.aclIndex(of: znode)
        if let known = decisions[index] { return known }
        let isAllowed = access.allows(.read, acl: tree.acl(of: znode), credentials: credentials)
        decisions[index] = isAllowed
        return isAllowed
    }

    /// Whether the caller can know the names of a znode's children.
    ///
    /// It must be able to read all znodes from the root to this one.
    mutating func canList(_ path: Path) -> Bool {
        guard self.path(path) == path, let znode = tree.find(path) else { return false }
        return canRead(znode)
    }

    /// Returns the part of a path that the caller can know.
    mutating func path(_ path: Path) -> Path {
        let slash = UInt8(ascii: "/")
        guard path.bytes.first == slash else { return .root }
        var end = 0
        while end < path.bytes.count {
            // The parent of the root's children has the empty path here, which also finds the root.
            guard let parent = tree.find(path.bytes.rawSpan.extracting(first: end)),
                canRead(parent)
            else { break }
            end = path.bytes[(end + 1)...].firstIndex(of: slash) ?? path.bytes.count
        }
        return end == 0 ? .root : Path(Array(path.bytes[..<end]))
    }
}
