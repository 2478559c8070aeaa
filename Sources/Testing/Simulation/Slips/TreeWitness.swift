import AviaryRecords
import Storage

/// Knows every tree that a history has had, by the digests in the transactions of all leaders.
///
/// A tree with transactions of two histories is none of them.
struct TreeWitness {
    private var digests: Set<UInt64> = []

    mutating func logged(_ entries: [LogEntry]) {
        for entry in entries {
            guard let digest = (try? Transaction(decoding: entry.bytes))?.digest else { continue }
            digests.insert(digest.treeDigest)
        }
    }

    /// Takes the tree of a leader that could not know better; its learners copy it.
    mutating func accept(_ digest: UInt64) { digests.insert(digest) }

    /// Returns whether some history has had a tree; each one begins with the tree of a new server.
    mutating func knows(_ digest: UInt64, after zxid: Zxid) -> Bool {
        if zxid == .zero { digests.insert(digest) }
        return digests.contains(digest)
    }
}
