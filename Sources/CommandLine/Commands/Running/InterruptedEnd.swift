import Synchronization

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// The end of this program after a Ctrl-C has ended its command.
///
/// If a program ends in any other way, bash goes on with its script.
enum InterruptedEnd {
    private static let isDue = Atomic(false)

    /// Notes that a Ctrl-C has ended the command.
    static func note() { isDue.store(true, ordering: .releasing) }

    /// Ends this program by the same signal, if that has ended the command.
    static func perform() {
        guard isDue.load(ordering: .acquiring) else { return }
        fflush(nil)
        signal(SIGINT, SIG_DFL)
        var set = sigset_t()
        unsafe sigemptyset(&set)
        unsafe sigaddset(&set, SIGINT)
        unsafe pthread_sigmask(SIG_UNBLOCK, &set, nil)
        raise(SIGINT)
    }
}
