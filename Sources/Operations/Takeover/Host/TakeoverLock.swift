// Allows one takeover at a time to replace the server at a client port of this host.

import Messages
import ServerHosts
import SystemCalls

/// A lock that ends with its process.
///
/// If a launcher is killed, its service on this host still completes the replacement. The next launcher
/// waits for that. Otherwise it could start a second server on the same data.
struct TakeoverLock: ~Copyable {
    private let lock: FileLock?

    /// Waits for the lock, for at most `seconds`.
    ///
    /// Without `isCreating`, nothing is written: if there is no file, there was no takeover to wait for.
    init(port: Int, isCreating: Bool) throws {
        if isCreating { try TakeoverRecord.makeFolder() }
        try self.init(TakeoverRecord.path(port) + ".lock", isCreating: isCreating, seconds: 25)
    }

    init(_ path: String, isCreating: Bool, seconds: Double) throws(LauncherError) {
        var taken: FileLock?
        if isCreating || FileLock.holder(of: path) != nil {
            do { taken = try FileLock(path, seconds: seconds) } catch {
                throw LauncherError("\(path): \(error)")
            }
            guard taken != nil else {
                throw LauncherError(
                    "another takeover is still replacing it. Type the same again in a minute")
            }
        }
        lock = taken
    }
}
