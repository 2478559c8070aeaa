import ServerProbes
import SystemCalls

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// The terminal of this process.
///
/// One group of processes at a time can read it and gets its signals, such as that of Ctrl-C.
struct Terminal {
    private let descriptor: CInt

    /// Opens the terminal; nil if this process has none.
    init?() {
        descriptor = Platform.open("/dev/tty", O_RDWR | O_CLOEXEC, 0)
        guard descriptor >= 0 else { return nil }
        // Otherwise, a process in the background would stop when it takes the terminal back.
        signal(SIGTTOU, SIG_IGN)
    }

    /// Whether this process still has a terminal.
    static var isOpen: Bool {
        let terminal = Terminal()
        terminal?.close()
        return terminal != nil
    }

    /// The group that has the terminal.
    var owner: pid_t { tcgetpgrp(descriptor) }

    /// Gives the terminal to a group of this session.
    func give(to group: pid_t) { tcsetpgrp(descriptor, group) }

    /// Closes the terminal.
    func close() { _ = Platform.close(descriptor) }
}
