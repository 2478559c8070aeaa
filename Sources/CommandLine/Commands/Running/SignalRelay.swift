import ServerDriver
import Dispatch
import Synchronization

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// Passes the signals of a verb on to its command, which decides what they mean.
///
/// Those that end a program also ask the verb to stop when the command has ended, and so does a Ctrl-C or the
/// end of the terminal that only the command has noticed.
final class SignalRelay {
    /// The processes of the command that runs now.
    private final class Receiver: Sendable {
        let group: Mutex<GuardedGroup?> = Mutex(nil)
    }

    private let stop: StopSign
    private let receiver = Receiver()
    private let sources: [any DispatchSourceSignal]

    /// Takes over the signals until the program ends.
    ///
    /// Call this before the program opens any file, which the commands would get.
    init(_ stop: StopSign) {
        GuardedGroup.prepare()
        self.stop = stop
        // Without a terminal, SIGHUP tells a service to read its settings again.
        let ends = Terminal.isOpen ? [SIGINT, SIGTERM, SIGHUP] : [SIGINT, SIGTERM]
        sources = SignalSources.start(CommandGuard.handled) { [receiver] number in
            receiver.group.withLock { $0?.signal(number) }
            if ends.contains(number) { stop.set() }
        }
    }

    /// Runs a command, unless the verb should stop; nil in that case.
    func run(
        _ words: [String], in group: GuardedGroup, adding variables: [String], input: CInt? = nil
    ) async -> Int32? {
        receiver.group.withLock { $0 = group }
        defer { receiver.group.withLock { $0 = nil } }
        if stop.isSet { return nil }
        return await group.run(words, adding: variables, input: input) { [stop] in stop.set() }
    }
}
