internal import AviaryJute
package import AviaryRecords
internal import Configuration
import Formats

/// The text of an `@acl` file: a line `scheme:id:permissions` for each entry of the ACL.
///
/// Permissions are letters, as in `aviary cli setAcl`. `%` and two digits stand for a control
/// character or a `%`.
package enum ACLFile {
    private static let letters: [(permission: Permissions, letter: Character)] = [
        (.create, "c"), (.delete, "d"), (.read, "r"), (.write, "w"), (.admin, "a"),
    ]

    /// The reason why a text is no ACL.
    package struct Mistake: Error, Equatable {
        /// The description of the mistake.
        package var text: String
    }

    /// Returns the text of an ACL.
    package static func text(of acl: [ACL]) -> String {
        acl.map { entry in
            let identity = [entry.identity.scheme, entry.identity.id].map { part in
                part.description.unicodeScalars.map(PercentCoding.escapeControl).joined()
            }
            return "\(identity[0]):\(identity[1]):\(text(of: entry.permissions))\n"
        }.joined()
    }

    private static func text(of permissions: Permissions) -> String {
        // Other clients can set bits that have no meaning.
        guard Permissions.all.isSuperset(of: permissions) else {
            return String(permissions.rawValue)
        }
        return String(letters.filter { permissions.contains($0.permission) }.map(\.letter))
    }

    /// Reads the bytes of an `@acl` file.
    ///
    /// Empty lines and lines that begin with `#` mean nothing.
    package static func parse(_ bytes: [UInt8]) throws(Mistake) -> [ACL] {
        var acl: [ACL] = []
        for line in FileText.decode(bytes).split(separator: "\n") {
            var line = line.drop { $0 == " " || $0 == "\t" }
            while let last = line.last, last == " " || last == "\t" { line.removeLast() }
            if line.isEmpty || line.first == "#" { continue }
            acl.append(try entry(line))
        }
        guard !acl.isEmpty else {
            throw Mistake(
                text: "has no entry, such as world:anyone:cdrwa. Delete the file if the znode has "
                    + "the ACL of its parent")
        }
        return acl
    }

    private static func entry(_ line: Substring) throws(Mistake) -> ACL {
        guard let first = line.firstIndex(of: ":"), let last = line.lastIndex(of: ":"),
            first != last
        else { throw Mistake(text: "has the line \(line), which is not scheme:id:permissions") }
        let id = line[line.index(after: first)..<last]
        guard let scheme = PercentCoding.decode(line[..<first].utf8),
            let id = PercentCoding.decode(id.utf8)
        else { throw Mistake(text: "has the line \(line): write %25 for a %") }
        let identity = Identity(scheme: ByteString(scheme), id: ByteString(id))
        guard identity.scheme != "auth" else {
            throw Mistake(
                text: "has the scheme auth, which stands for the user of a session. Name the user: "
                    + "digest:USER:HASH:cdrwa")
        }
        return ACL(
            permissions: try permissions(line[line.index(after: last)...]), identity: identity)
    }

    private static func permissions(_ word: Substring) throws(Mistake) -> Permissions {
        if let number = Int32(word) { return Permissions(rawValue: number) }
        var permissions: Permissions = []
        for letter in word {
            guard let known = letters.first(where: { $0.letter == letter }) else {
                throw Mistake(text: "has the permission \(letter); there are c, d, r, w and a")
            }
            permissions.insert(known.permission)
        }
        return permissions
    }
}

extension [ACL] {
    /// Whether the server has hidden the hashes of passwords, because this client may not change
    /// the ACL.
    var isMasked: Bool {
        contains { $0.identity.scheme == "digest" && $0.identity.id.bytes.suffix(2) == [58, 120] }
    }

    /// Whether both lists grant the same; the order of entries has no meaning.
    func isEquivalent(to other: [ACL]) -> Bool { self == other || Set(self) == Set(other) }
}
