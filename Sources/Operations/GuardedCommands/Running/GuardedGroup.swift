import Dispatch
import Messages
import ServerDriver
import Synchronization
import SystemCalls

/// Runs one command of the user, in a group of processes of its own.
///
/// The command gets the terminal, if this program has it. It reads from there, and Ctrl-C and Ctrl-Z mean
/// what they mean for a command without us. A guard starts the command and leads the group, so that nothing
/// of a command stays without its lock, even if this process is killed. If the guard is killed, this process
/// ends the command.
package final class GuardedGroup: Sendable {
    private struct State {
        /// The guard's process, which has the same number as the group; nil before its start.
        var group: Int32?
        var hasBegun = false
        /// Signals that came before the command had begun.
        var early: Set<Signal> = []
    }

    private let context: GuardContext
    private let state = Mutex(State())
    /// Our end of the socket to the guard.
    private let socket: CInt
    /// The guard's end; -1 once the guard has it.
    private let other: Mutex<CInt>
    /// The thread that waits for the guard.
    ///
    /// Tasks and global queues share one thread for each processor. If we blocked one of those, signals and
    /// other tasks could wait for up to a second. A serial queue has a thread of its own.
    private let waiting = DispatchQueue(label: "command")
    /// The exit code for `runBlocking`.
    private let code = Atomic(Int32(0))
    /// The open files that the caller has given to this program, except the first three.
    private static let inherited = Descriptor.inheritable

    /// Remembers which open files and which signals the commands get.
    ///
    /// Call this before the program opens any file or handles any signal.
    package static func prepare() {
        _ = inherited
        _ = CommandSignals.handled
    }

    /// What this process does if the guard cannot end everything; nil if processes may outlive the command.
    private let leftovers: Leftovers?

    /// Prepares for one command.
    ///
    /// With `endsAll`, no process of the command may stay if its guard is killed.
    package init(endsAll: Bool, _ context: GuardContext) throws {
        GuardedGroup.prepare()
        self.context = context
        leftovers = endsAll ? Leftovers() : nil
        let pair: (CInt, CInt)
        do { pair = try StreamSocket.makePair() } catch {
            throw LauncherError("no socket can be created: \(error)")
        }
        socket = pair.0
        other = Mutex(pair.1)
    }

    deinit {
        Descriptor.close(socket)
        closeOther()
    }

    private func closeOther() {
        other.withLock {
            Descriptor.close($0)
            $0 = -1
        }
    }

    /// Says until when the lock of the command is certain.
    ///
    /// If a signal has stopped the guard, it reads nothing, and this does not wait for it.
    func prolong(_ limit: GuardPlan.Limit) {
        if !Descriptor.wait(toWrite: [socket], seconds: 0).isEmpty { tell(.hold(limit)) }
    }

    private func tell(_ order: GuardOrder) {
        _ = try? StreamSocket.sendSome(Array(order.line.utf8)[...], to: socket)
    }

    /// Lets the guard end everything that needs the lock.
    func release() { StreamSocket.stopSending(socket) }

    /// Ends a guard that does not end the command, so that `finish` does it.
    func killGuard() {
        state.withLock { state in
            if let group = state.group { try? Signal.kill.send(to: group) }
        }
    }

    /// Releases the guard, and waits for its end: then no process has the lock's work left to do.
    ///
    /// If the system does not let us end a process, this waits for it while `isHeld` returns true.
    func finish(while isHeld: @escaping @Sendable () -> Bool = { false }) async {
        await withCheckedContinuation { continuation in
            waiting.async {
                self.finishBlocking(while: isHeld)
                continuation.resume()
            }
        }
    }

    private func finishBlocking(while isHeld: () -> Bool = { false }) {
        release()
        guard let group = state.withLock(\.group) else { return }
        if hasEndedAll(group) { return }
        if leftovers?.end(of: group, while: isHeld, note: context.note) == true { return }
        context.note("aviary: processes of the command may still run: they cannot be stopped")
    }

    /// Waits for the end of the guard; returns whether it has left nothing.
    private func hasEndedAll(_ group: Int32) -> Bool {
        Processes.waitWithoutCollecting(group)
        // From here on, another process can get the same number.
        return state.withLock { state in
            state.group = nil
            return (try? Processes.collect(group, waiting: true))?.ending == .exited(status: 0)
        }
    }

    /// Sends a signal to all processes of the command.
    func send(_ signal: Signal) {
        state.withLock { state in
            guard state.hasBegun, let group = state.group else {
                state.early.insert(signal)
                return
            }
            GuardedGroup.send(signal, to: group)
        }
    }

    private static func send(_ signal: Signal, to group: Int32) {
        try? signal.send(to: -group)
        if signal != .resume { try? Signal.resume.send(to: -group) }
    }

    /// Runs the command to its end, and returns its exit code: 127 if there is no such program, and 126 if
    /// it cannot be started.
    ///
    /// `variables` are added to its environment. `input` replaces its standard input. `interrupted` is
    /// called if Ctrl-C is typed meanwhile, whatever the command makes of it.
    func run(
        _ words: [String], adding variables: [String], input: CInt? = nil,
        interrupted: @escaping @Sendable () -> Void
    ) async -> Int32 {
        await withCheckedContinuation { continuation in
            waiting.async {
                let code = self.perform(words, variables, input, interrupted)
                continuation.resume(returning: code)
            }
        }
    }

    /// Runs a command that ends only with this process, for programs without tasks; returns its exit code.
    ///
    /// All signals reach the command, which decides what they mean. Until it has ended, `meanwhile` is called
    /// on this thread again and again. What it leaves in the background stays: tools such as Gradle use such
    /// processes again.
    package func runBlocking(
        _ words: [String], adding variables: [String], meanwhile: (() -> Void)?
    ) -> Int32 {
        prolong(.none)
        let sources = SignalSources.start(CommandSignals.handled.map(\.number)) {
            self.send(Signal($0))
        }
        defer { for source in sources { source.cancel() } }
        let ended = DispatchSemaphore(value: 0)
        waiting.async {
            self.code.store(self.perform(words, variables, nil) {}, ordering: .releasing)
            ended.signal()
        }
        if let meanwhile {
            while ended.wait(timeout: .now() + .milliseconds(10)) == .timedOut { meanwhile() }
        } else {
            ended.wait()
        }
        tell(.free)
        finishBlocking()
        return code.load(ordering: .acquiring)
    }

    /// Starts the guard, which waits for its orders; returns its process.
    private func startGuard(
        _ words: [String], _ variables: [String], _ input: CInt?
    ) throws(SystemError) -> Int32 {
        let other = other.withLock(\.self)
        var files: [(from: CInt, to: CInt)] = GuardedGroup.inherited.map { ($0, $0) }
        files.append((other, other))
        if let input { files.append((input, 0)) }
        defer { closeOther() }
        return try Processes.spawn(
            context.program(), ["command-guard", "\(other)", "--"] + words, adding: variables,
            files,
            sharesTerminal: true, resetting: CommandSignals.handled, group: 0)
    }

    private func perform(
        _ words: [String], _ variables: [String], _ input: CInt?, _ interrupted: () -> Void
    ) -> Int32 {
        let terminal = ControllingTerminal()
        defer { terminal?.close() }
        let group: Int32
        do { group = try startGuard(words, variables, input) } catch {
            context.note("aviary: \(context.program()): \(error)")
            return 126
        }
        state.withLock { $0.group = group }
        defer { if terminal?.owner == group { terminal?.give(to: OwnProcess.processGroup) } }
        var isInForeground = false
        var lines = LineBuffer()
        while let bytes = try? Descriptor.read(socket, count: 4096), !bytes.isEmpty {
            for line in lines.add(bytes[...]) {
                switch GuardReport(line) {
                case .ready:
                    // In a pipeline another program may need the terminal. Then the command gets it if it
                    // asks.
                    let isAlone = [Descriptor.standardInput, Descriptor.standardOutput].allSatisfy(
                        Descriptor.isTerminal)
                    isInForeground = isAlone && terminal?.owner == OwnProcess.processGroup
                    if isInForeground { terminal?.give(to: group) }
                    tell(.start)
                case .begun: begun(group)
                case .failed(let reason):
                    context.note("aviary: \(words[0]): \(SystemError(reason))")
                    return SystemError(reason) == .notFound ? 127 : 126
                case .interrupted: if terminal?.owner == group { interrupted() }
                case .stopped(let number):
                    if CommandSignals.stopping.contains(Signal(number)) {
                        paused(group, by: Signal(number), terminal)
                        // After `bg`, the command may outlive the terminal.
                        isInForeground = terminal?.owner == group
                    }
                case .ended(let status):
                    let ending = ProcessEnding(waitStatus: status)
                    // A script that has called this program must see the Ctrl-C, too.
                    if ending == .killed(signal: Signal.interrupt.number),
                        let owner = terminal?.owner
                    {
                        if owner == group {
                            interrupted()
                            try? Signal.interrupt.send(to: 0)
                        }
                        if [group, OwnProcess.processGroup].contains(owner) {
                            InterruptedEnd.note()
                        }
                    }
                    // The system tells the end of a terminal only to the shell and to the command.
                    if isInForeground, !CommandSignals.isDetached, !ControllingTerminal.isOpen {
                        interrupted()
                    }
                    return ending.code
                case nil: break
                }
            }
        }
        // The guard was killed. What is not in its group ends in `finish`.
        try? Signal.kill.send(to: -group)
        return 128 + Signal.kill.number
    }

    private func begun(_ group: Int32) {
        state.withLock { state in
            state.hasBegun = true
            for signal in state.early { GuardedGroup.send(signal, to: group) }
        }
    }

    /// Handles that the terminal has stopped the command.
    private func paused(_ group: Int32, by signal: Signal, _ terminal: ControllingTerminal?) {
        if signal != .terminalStop, terminal?.owner == OwnProcess.processGroup {
            // The command wants the terminal, and we have it.
            terminal?.give(to: group)
        } else {
            // Stop like the command, so that the shell asks for the next one.
            if terminal?.owner == group { terminal?.give(to: OwnProcess.processGroup) }
            stop()
            // In the background it runs without the terminal.
            if terminal?.owner == OwnProcess.processGroup { terminal?.give(to: group) }
        }
        try? Signal.resume.send(to: -group)
    }

    /// Stops this program, and returns when it continues.
    private func stop() {
        let continued = DispatchSemaphore(value: 0)
        let sources = SignalSources.start([Signal.resume.number]) { _ in continued.signal() }
        try? Signal.terminalStop.send(to: 0)
        // Another thread handles the signal, and this one could go on for a moment. Without a shell nothing stops
        // us, and the command will try again.
        _ = continued.wait(timeout: .now() + .seconds(1))
        for source in sources { source.cancel() }
    }
}
