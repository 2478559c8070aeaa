// Allows one takeover at a time to replace the server at a client port of this host.

import Messages
import SystemCalls

/// A lock that ends with its process.
///
/// If a launcher is killed, its service on this host still completes the replacement. The next launcher
/// waits for that. Otherwise it could start a second server on the same data.
struct TakeoverLock: ~Copyable {
    private let descriptor: CInt

    /// Waits for the lock, for at most `seconds`.
    ///
    /// Without `isCreating`, nothing is written: if there is no file, there was no takeover to wait for.
    init(port: Int, isCreating: Bool) throws {
        if isCreating { try TakeoverRecord.makeFolder() }
        try self.init(TakeoverRecord.path(port) + ".lock", isCreating: isCreating, seconds: 25)
    }

    init(_ path: String, isCreating: Bool, seconds: Double) throws(LauncherError) {
        var descriptor: CInt = -1
        let options: Descriptor.Options = isCreating ? [.readWrite, .create] : .readWrite
        do { descriptor = try Descriptor.open(path, options, mode: 0o600) } catch {
            if isCreating { throw LauncherError("\(path): \(error)") }
        }
        let end = MonotonicClock.seconds() + seconds
        while descriptor >= 0, !Descriptor.tryLock(descriptor) {
            guard MonotonicClock.seconds() < end else {
                Descriptor.close(descriptor)
                throw LauncherError(
                    "another takeover is still replacing it. Type the same again in a minute")
            }
            MonotonicClock.sleep(milliseconds: 20)
        }
        self.descriptor = descriptor
    }

    deinit { Descriptor.close(descriptor) }
}
