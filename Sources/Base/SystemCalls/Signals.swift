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

    /// Lets the signal have its default effect on this process now, even if this thread blocks it.
    package func raiseWithDefaultEffect() {
        reset()
        var set = sigset_t()
        unsafe sigemptyset(&set)
        unsafe sigaddset(&set, number)
        unsafe pthread_sigmask(SIG_UNBLOCK, &set, nil)
        raise(number)
    }

    /// Lets this thread receive all signals.
    package static func unblockAll() {
        var none = sigset_t()
        unsafe sigemptyset(&none)
        unsafe sigprocmask(SIG_SETMASK, &none, nil)
    }
}

private func systemKill(_ pid: Int32, _ number: CInt) -> CInt { kill(pid, number) }

/// The end of the pipe into which the signal handler writes.
nonisolated(unsafe) private var entrance: CInt = -1

/// The signals of a process that waits for them with `Descriptor.wait`.
///
/// A process can have one such pipe. If two signals come at once, the one with the lower number is the first
/// in the pipe: the SIGINT of a Ctrl-C is there before the SIGCHLD of a child that it has ended.
package struct SignalPipe {
    /// What becomes readable when a signal comes.
    package let descriptor: CInt

    /// Takes over these signals; nil if no pipe can be created.
    package init?(_ signals: [Signal]) {
        guard let ends = try? Descriptor.makePipe() else { return nil }
        for end in [ends.read, ends.write] { Descriptor.setBlocking(false, end) }
        descriptor = ends.read
        unsafe entrance = ends.write
        for number in signals.map(\.number) {
            // A handler must not allocate memory or take a lock.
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
    package func next() -> Set<Signal> {
        Set(((try? Descriptor.read(descriptor, count: 4096)) ?? []).map { Signal(CInt($0)) })
    }
}
