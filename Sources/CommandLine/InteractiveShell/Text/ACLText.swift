import AviaryJute
import AviaryRecords
import Formats

// Access control lists in the form of zkCli: `scheme:id:perms,scheme:id:perms`.

/// An access control list that was parsed from text, with the errors found in the text.
struct TypedACL: Equatable {
    var entries: [ACL] = []
    /// One line for each error.
    ///
    /// The shell prints them and continues with the valid entries.
    var complaints: [String] = []

    init(_ text: String) {
        for part in text.split(separator: ",", omittingEmptySubsequences: true) {
            let word = part.drop { $0 == " " }
            guard let first = word.firstIndex(of: ":"), let last = word.lastIndex(of: ":"),
                first != last
            else {
                complaints.append("\(word) does not have the form scheme:id:perm")
                continue
            }
            let identity = Identity(
                scheme: ByteString(word[..<first]),
                id: ByteString(word[word.index(after: first)..<last]))
            let letters = word[word.index(after: last)...]
            let permissions = read(letters)
            // Skip an entry whose permissions are all invalid. An entry without permissions would
            // lock out all clients, including this one.
            if permissions.isEmpty, letters.contains(where: { $0 != " " }) { continue }
            entries.append(ACL(permissions: permissions, identity: identity))
        }
    }

    private mutating func read(_ letters: Substring) -> Permissions {
        var permissions: Permissions = []
        for letter in letters where letter != " " {
            switch letter {
            case "r": permissions.insert(.read)
            case "w": permissions.insert(.write)
            case "c": permissions.insert(.create)
            case "d": permissions.insert(.delete)
            case "a": permissions.insert(.admin)
            default: complaints.append("Unknown perm type: \(letter)")
            }
        }
        return permissions
    }
}

/// Returns an entry as `getAcl` prints it, in two lines.
func aclText(_ entry: ACL) -> String {
    let letters: [(Permissions, String)] = [
        (.create, "c"), (.delete, "d"), (.read, "r"), (.write, "w"), (.admin, "a"),
    ]
    let permissions = letters.filter { entry.permissions.contains($0.0) }.map(\.1).joined()
    return PlainText.line("'\(entry.identity.scheme),'\(entry.identity.id)") + "\n: \(permissions)"
}
