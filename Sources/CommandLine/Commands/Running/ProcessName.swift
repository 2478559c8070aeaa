import ServerProbes
import SystemCalls

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// The name by which `killall` and `pkill` find this process.
enum ProcessName {
    /// Replaces the name of the program, on Linux only.
    ///
    /// A process that cleans up after another one must not end with it when a user types `killall aviary`.
    static func set(_ name: String) {
        let file = Platform.open("/proc/self/comm", O_WRONLY | O_CLOEXEC, 0)
        guard file >= 0 else { return }
        _ = Platform.writeAll(file, Array(name.utf8))
        _ = Platform.close(file)
    }
}
