// Allows one takeover at a time to replace the server at a client port of this host.

import Messages
internal import ServerProbes
internal import Specs
internal import Storage
import SystemCalls

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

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
        let flags = O_RDWR | O_CLOEXEC | (isCreating ? O_CREAT : 0)
        let descriptor = Platform.open(path, flags, 0o600)
        guard descriptor >= 0 || !isCreating else {
            throw LauncherError("\(path): \(Platform.text(of: errno))")
        }
        let end = MonotonicClock.seconds() + seconds
        while descriptor >= 0, flock(descriptor, LOCK_EX | LOCK_NB) != 0 {
            guard MonotonicClock.seconds() < end else {
                _ = Platform.close(descriptor)
                throw LauncherError(
                    "another takeover is still replacing it. Type the same again in a minute")
            }
            MonotonicClock.sleep(milliseconds: 20)
        }
        self.descriptor = descriptor
    }

    deinit { if descriptor >= 0 { _ = Platform.close(descriptor) } }
}
