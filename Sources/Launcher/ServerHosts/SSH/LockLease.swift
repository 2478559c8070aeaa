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
    private var descriptors: [String: CInt] = [:]

    /// Returns the words of the answer; nil if the question is not about a lock.
    func answer(_ words: [String]) throws -> [String]? {
        switch (words.first, words.count) {
        case ("lock", 3): return try lock(words[1], as: words[2])
        case ("unlock", 2):
            release(words[1])
            return []
        case ("holder", 2):
            let descriptor = try Descriptor.open(words[1])
            defer { Descriptor.close(descriptor) }
            return Descriptor.tryLock(descriptor, isShared: true) ? [] : [holder(descriptor)]
        default: return nil
        }
    }

    private func lock(_ path: String, as name: String) throws -> [String] {
        if let own = descriptors[path],
            FileStatus(descriptor: own)?.isSameFile(as: FileStatus(path)) == true
        {
            return ["kept"]
        }
        release(path)
        let folder = String(path[..<(path.lastIndex(of: "/") ?? path.startIndex)])
        try? Files.makeDirectory(folder, mode: 0o700)
        let descriptor = try Descriptor.open(path, [.readWrite, .create], mode: 0o600)
        // A question about the holder has the lock for a moment.
        for _ in 0..<5 {
            if Descriptor.tryLock(descriptor) {
                Descriptor.overwrite(descriptor, with: name)
                descriptors[path] = descriptor
                return ["new"]
            }
            MonotonicClock.sleep(milliseconds: 5)
        }
        defer { Descriptor.close(descriptor) }
        return ["held", holder(descriptor)]
    }

    private func holder(_ descriptor: CInt) -> String {
        String(decoding: (try? Descriptor.read(descriptor, count: 512, at: 0)) ?? [], as: UTF8.self)
    }

    private func release(_ path: String) {
        if let descriptor = descriptors.removeValue(forKey: path) { Descriptor.close(descriptor) }
    }

    func releaseAll() { for path in descriptors.keys { release(path) } }
}
