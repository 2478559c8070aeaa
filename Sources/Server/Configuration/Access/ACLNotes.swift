// A changed ACL carries its former entries with it, so that the change can be undone.
//
// A note is an entry `digest:aviary.was:PERMISSIONS;SCHEME;ID` without permissions. Every server stores it,
// and no password matches it.

import AviaryJute
package import AviaryRecords
import Formats

extension ACL {
    private static let noteUser = "aviary.was:"

    fileprivate var isNote: Bool {
        permissions.isEmpty && identity.scheme == "digest"
            && identity.id.bytes.starts(with: Self.noteUser.utf8)
    }

    fileprivate var note: ACL {
        let id = identity.id.description.escaping(["%": "%25", ":": "%3A", ",": "%2C"])
        let text = "\(Self.noteUser)\(permissions.rawValue);\(identity.scheme);\(id)"
        return ACL(permissions: [], identity: Identity(scheme: "digest", id: ByteString(text)))
    }

    /// The entry of which this one is the note.
    fileprivate var noted: ACL? {
        guard isNote else { return nil }
        let parts = identity.id.description.unicodeScalars.dropFirst(Self.noteUser.count)
            .split(separator: ";", maxSplits: 2, omittingEmptySubsequences: false).map {
                String($0)
            }
        guard parts.count == 3, let bits = Int32(parts[0]) else { return nil }
        let id = PercentCoding.decodeLeniently(parts[2])
        return ACL(
            permissions: Permissions(rawValue: bits),
            identity: Identity(scheme: ByteString(parts[1]), id: ByteString(id)))
    }
}

extension [ACL] {
    /// The entries that are in force.
    package var withoutNotes: [ACL] { filter { !$0.isNote } }

    /// The ACL that a client has asked for.
    package var original: [ACL] {
        let noted = compactMap(\.noted)
        guard !noted.isEmpty else { return self }
        // An edit of the other entries outdates the notes.
        let entries = withoutNotes
        return [noted.grants(of: .all), noted.grants(of: .read)].contains(entries.grants(of: .all))
            ? noted : entries
    }

    /// Returns the permissions of each password, and those of all other entries together.
    private func grants(of mask: Permissions) -> [Identity: Permissions] {
        reduce(into: [:]) {
            $0[$1.identity.scheme == "digest" ? $1.identity : .anyone, default: []].formUnion(
                $1.permissions.intersection(mask))
        }
    }

    package var notes: [ACL] { map(\.note) }

    /// The ACL for a znode above the subtrees of applications.
    package var closedToWrites: [ACL] {
        var entries: [ACL] = []
        for entry in withoutNotes {
            let closed = ACL(
                permissions: entry.permissions.intersection(.read), identity: entry.identity)
            if !entries.contains(closed) { entries.append(closed) }
        }
        return entries == original ? self : original.notes + entries
    }
}
