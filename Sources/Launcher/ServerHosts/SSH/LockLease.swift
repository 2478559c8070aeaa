// Locks that a launcher holds on a host. They end with its connection, or when its heartbeat stops.

import SystemCalls

/// A host's answer to a launcher that asks for a lock.
package enum LockLease: Equatable, Sendable {
    /// How long a host keeps the locks of a silent launcher.
    package static let seconds = 30.0

    case new
    /// The launcher has had the lock since it last asked.
    case kept
    /// Another launcher has it, and has left this text.
    case held(String)
    /// The host does not answer, or has no place for the lock.
    case unavailable
}

extension SSHHost {
    package func lock(_ path: String, as holder: String) -> LockLease {
        startHeartbeat()
        let words = (try? ask(["lock", path, holder]))?.words ?? []
        return switch words.first {
        case "new": .new
        case "kept": .kept
        case "held": .held(words.last ?? "")
        default: .unavailable
        }
    }

    package func unlock(_ path: String) { _ = try? ask(["unlock", path]) }

    /// Returns the text of the launcher that holds a lock.
    package func holder(of path: String) -> String? { (try? ask(["holder", path]))?.words.first }
}

/// The locks that one `HostService` holds for its launcher.
final class LeasedLocks {
    private var locks: [String: FileLock] = [:]

    /// Returns the words of the answer; nil if the question is not about a lock.
    func answer(_ words: [String]) throws -> [String]? {
        switch (words.first, words.count) {
        case ("lock", 3): return try lock(words[1], as: words[2])
        case ("unlock", 2):
            locks.removeValue(forKey: words[1])?.release()
            return []
        case ("holder", 2): return FileLock.holder(of: words[1]).map { [$0] } ?? []
        default: return nil
        }
    }

    private func lock(_ path: String, as name: String) throws -> [String] {
        if locks[path]?.isValid == true { return ["kept"] }
        let folder = String(path[..<(path.lastIndex(of: "/") ?? path.startIndex)])
        try? Files.makeDirectory(folder, mode: 0o700)
        locks[path] = try FileLock(path, note: name, seconds: 0.025)
        return locks[path] == nil ? ["held", FileLock.holder(of: path) ?? ""] : ["new"]
    }

    func releaseAll() { locks = [:] }
}
