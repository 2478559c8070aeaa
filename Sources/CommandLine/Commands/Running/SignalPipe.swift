import ServerProbes
import SystemCalls

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// The end of the pipe into which the signal handler writes.
nonisolated(unsafe) private var entrance: CInt = -1

/// The signals of a process that waits for them with `poll`.
///
/// A process can have one such pipe. If two signals come at once, the one with the lower number is the first
/// in the pipe: the SIGINT of a Ctrl-C is there before the SIGCHLD of a child that it has ended.
struct SignalPipe {
    /// What becomes readable when a signal comes.
    let descriptor: CInt

    /// Takes over these signals; nil if no pipe can be created.
    init?(_ numbers: [CInt]) {
        var ends: [CInt] = [-1, -1]
        guard unsafe pipe(&ends) == 0 else { return nil }
        for end in ends {
            _ = fcntl(end, F_SETFD, FD_CLOEXEC)
            _ = fcntl(end, F_SETFL, O_NONBLOCK)
        }
        descriptor = ends[0]
        unsafe entrance = ends[1]
        for number in numbers {
            _ = signal(number) { number in
                let reason = errno
                var byte = UInt8(truncatingIfNeeded: number)
                _ = unsafe write(entrance, &byte, 1)
                errno = reason
            }
            // Each handler ends before the next one begins, because Dispatch lets only the main thread handle
            // signals.
            var action = sigaction()
            unsafe sigaction(number, nil, &action)
            unsafe sigfillset(&action.sa_mask)
            unsafe sigaction(number, &action, nil)
        }
    }

    /// Returns the signals that have come since the last call.
    func next() -> Set<CInt> {
        var bytes = [UInt8](repeating: 0, count: 4096)
        let count = Platform.read(descriptor, &bytes)
        return Set(bytes.prefix(max(0, count)).map { CInt($0) })
    }
}
