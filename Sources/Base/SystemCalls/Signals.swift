// Signals, whose numbers differ between platforms.

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#else
    import Musl
#endif

/// A signal.
package struct Signal: Hashable, Sendable {
    package let number: CInt

    package init(_ number: CInt) { self.number = number }

    package static let interrupt = Signal(SIGINT), terminate = Signal(SIGTERM)
    package static let kill = Signal(SIGKILL), hangUp = Signal(SIGHUP), quit = Signal(SIGQUIT)
    package static let stop = Signal(SIGSTOP), resume = Signal(SIGCONT)
    package static let brokenPipe = Signal(SIGPIPE), child = Signal(SIGCHLD)
    package static let user1 = Signal(SIGUSR1), user2 = Signal(SIGUSR2)
    package static let terminalStop = Signal(SIGTSTP), windowChange = Signal(SIGWINCH)
    package static let terminalInput = Signal(SIGTTIN), terminalOutput = Signal(SIGTTOU)
    /// No signal: to send it only checks that the process exists, and that this user may signal it.
    package static let probe = Signal(0)

    /// Sends the signal to a process, or with a negative number to a process group.
    package func send(to pid: Int32) throws(SystemError) { try checked { systemKill(pid, number) } }

    /// Lets this process ignore the signal.
    package func ignore() { signal(number, SIG_IGN) }

    /// Gives the signal its default effect on this process.
    package func reset() { signal(number, SIG_DFL) }

    /// Whether this process ignores the signal.
    package var isIgnored: Bool {
        var action = sigaction()
        guard unsafe sigaction(number, nil, &action) == 0 else { return false }
        #if canImport(Darwin)
            let handler = unsafe action.__sigaction_u.__sa_handler
        #elseif canImport(Glibc)
            let handler = unsafe action.__sigaction_handler.sa_handler
        #else
            let handler = unsafe action.__sa_handler.sa_handler
        #endif
        return unsafe unsafeBitCast(handler, to: Int.self) == 1
    }
}

private func systemKill(_ pid: Int32, _ number: CInt) -> CInt { kill(pid, number) }
