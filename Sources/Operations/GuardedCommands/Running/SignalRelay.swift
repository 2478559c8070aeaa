import Dispatch
import ServerDriver
import Synchronization
import SystemCalls

/// Passes the signals of a subcommand on to its command, which decides what they mean.
///
/// Those that end a program also ask the subcommand to stop when the command has ended, and so does a Ctrl-C or the
/// end of the terminal that only the command has noticed.
package final class SignalRelay {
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
    package init(_ stop: StopSign) {
        GuardedGroup.prepare()
        self.stop = stop
        // Without a terminal, SIGHUP tells a service to read its settings again.
        let ends: [Signal] =
            ControllingTerminal.isOpen
            ? [.interrupt, .terminate, .hangUp] : [.interrupt, .terminate]
        sources = SignalSources.start(CommandSignals.handled.map(\.number)) { [receiver] number in
            receiver.group.withLock { $0?.send(Signal(number)) }
            if ends.contains(Signal(number)) { stop.set() }
        }
    }

    /// Runs a command that needs no lock, with these bytes as its input; nil if the subcommand should stop.
    package func run(
        _ words: [String], adding variables: [String], input bytes: [UInt8], _ context: GuardContext
    ) async throws -> Int32? {
        let input = try InputFile(bytes)
        let group = try GuardedGroup(endsAll: false, context)
        let code = await run(words, in: group, adding: variables, input: input.descriptor)
        await group.finish()
        return code
    }

    /// Runs a command, unless the subcommand should stop; nil in that case.
    func run(
        _ words: [String], in group: GuardedGroup, adding variables: [String], input: CInt? = nil
    ) async -> Int32? {
        receiver.group.withLock { $0 = group }
        defer { receiver.group.withLock { $0 = nil } }
        if stop.isSet { return nil }
        return await group.run(words, adding: variables, input: input) { [stop] in stop.set() }
    }
}
