import Dispatch
import Messages
import ServerDriver
import ServerHosts
import ServerProbes
import Specs
import Synchronization
import SystemCalls

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// Runs one command of the user, in a group of processes of its own.
///
/// The command gets the terminal, if this program has it. It reads from there, and Ctrl-C and Ctrl-Z mean
/// what they mean for a command without us. A guard starts the command and leads the group, so that nothing
/// of a command stays without its lock, even if this process is killed. If the guard is killed, this process
/// ends the command.
final class GuardedGroup: Sendable {
    private struct State {
        /// The guard's process, which has the same number as the group; nil before its start.
        var group: pid_t?
        var hasBegun = false
        /// Signals that came before the command had begun.
        var early: Set<CInt> = []
    }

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
    private static let inherited = LocalProcess.inheritable

    /// Remembers which open files the commands get.
    ///
    /// Call this before the program opens any file.
    static func prepare() { _ = inherited }

    /// What this process does if the guard cannot end everything; nil if processes may outlive the command.
    private let leftovers: Leftovers?

    /// Prepares for one command.
    ///
    /// With `endsAll`, no process of the command may stay if its guard is killed.
    init(endsAll: Bool) throws {
        GuardedGroup.prepare()
        leftovers = endsAll ? Leftovers() : nil
        guard let pair = Platform.socketPair() else {
            throw LauncherError("no socket can be created: \(Platform.text(of: errno))")
        }
        socket = pair[0]
        other = Mutex(pair[1])
    }

    deinit {
        _ = Platform.close(socket)
        closeOther()
    }

    private func closeOther() {
        other.withLock {
            if $0 >= 0 { _ = Platform.close($0) }
            $0 = -1
        }
    }

    /// Says until when the lock of the command is certain.
    ///
    /// If a signal has stopped the guard, it reads nothing, and this does not wait for it.
    func prolong(_ limit: GuardPlan.Limit) {
        var target = pollfd(fd: socket, events: Int16(POLLOUT), revents: 0)
        if unsafe poll(&target, 1, 0) == 1 { tell(.hold(limit)) }
    }

    private func tell(_ order: GuardOrder) {
        _ = Platform.send(Array(order.line.utf8), to: socket)
    }

    /// Lets processes stay that the command has left in the background.
    func free() { tell(.free) }

    /// Lets the guard end everything that needs the lock.
    func release() { shutdown(socket, CInt(SHUT_WR)) }

    /// Ends a guard that does not end the command, so that `finish` does it.
    func killGuard() {
        state.withLock { state in
            if let group = state.group { kill(group, SIGKILL) }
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

    /// Does the same as `finish`, for programs without tasks.
    func finishBlocking(while isHeld: () -> Bool = { false }) {
        release()
        guard let group = state.withLock(\.group) else { return }
        if hasEndedAll(group) || leftovers?.end(of: group, while: isHeld) == true { return }
        Program.note("aviary: processes of the command may still run: they cannot be ended")
    }

    /// Waits for the end of the guard; returns whether it has left nothing.
    private func hasEndedAll(_ group: pid_t) -> Bool {
        var end = unsafe siginfo_t()
        while unsafe waitid(P_PID, id_t(group), &end, WEXITED | WNOWAIT) < 0, errno == EINTR {}
        // From here on, another process can get the same number.
        return state.withLock { state in
            state.group = nil
            var status: CInt = 0
            return unsafe waitpid(group, &status, 0) == group && status == 0
        }
    }

    /// Sends a signal to all processes of the command.
    func signal(_ number: CInt) {
        state.withLock { state in
            guard state.hasBegun, let group = state.group else {
                state.early.insert(number)
                return
            }
            GuardedGroup.signal(number, group)
        }
    }

    private static func signal(_ number: CInt, _ group: pid_t) {
        kill(-group, number)
        if number != SIGCONT { kill(-group, SIGCONT) }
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

    /// Does the same as `run`, for programs without tasks.
    ///
    /// Until the command has ended, `meanwhile` is called on this thread again and again.
    func runBlocking(
        _ words: [String], adding variables: [String], meanwhile: (() -> Void)?
    ) -> Int32 {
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
        return code.load(ordering: .acquiring)
    }

    /// Starts the guard, which waits for its orders; returns its process, or the reason of a failure.
    private func startGuard(
        _ words: [String], _ variables: [String], _ input: CInt?
    ) -> (pid: pid_t, failure: CInt) {
        let other = other.withLock(\.self)
        var files: [(from: CInt, to: CInt)] = GuardedGroup.inherited.map { ($0, $0) }
        files.append((other, other))
        if let input { files.append((input, 0)) }
        defer { closeOther() }
        return LocalProcess.spawn(
            Program.path, ["command-guard", "\(other)", "--"] + words, adding: variables, files,
            sharesTerminal: true, resetting: CommandGuard.handled, group: 0)
    }

    private func perform(
        _ words: [String], _ variables: [String], _ input: CInt?, _ interrupted: () -> Void
    ) -> Int32 {
        let terminal = Terminal()
        defer { terminal?.close() }
        let (group, failure) = startGuard(words, variables, input)
        guard failure == 0 else {
            Program.note("aviary: \(Program.path): \(Platform.text(of: failure))")
            return 126
        }
        state.withLock { $0.group = group }
        defer { if terminal?.owner == group { terminal?.give(to: getpgrp()) } }
        var isInForeground = false
        var (buffer, lines) = ([UInt8](repeating: 0, count: 4096), LineBuffer())
        while true {
            let count = Platform.read(socket, &buffer)
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { break }
            for line in lines.add(buffer[..<count]) {
                switch GuardReport(line) {
                case .ready:
                    // In a pipeline another program may need the terminal. Then the command gets it if it
                    // asks.
                    let isAlone = isatty(STDIN_FILENO) == 1 && isatty(STDOUT_FILENO) == 1
                    isInForeground = isAlone && terminal?.owner == getpgrp()
                    if isInForeground { terminal?.give(to: group) }
                    tell(.start)
                case .begun: begun(group)
                case .failed(let reason):
                    Program.note("aviary: \(words[0]): \(Platform.text(of: reason))")
                    return reason == ENOENT ? 127 : 126
                case .interrupted: if terminal?.owner == group { interrupted() }
                case .stopped(let number):
                    if [SIGTSTP, SIGTTIN, SIGTTOU].contains(number) {
                        paused(group, by: number, terminal)
                        // After `bg`, the command may outlive the terminal.
                        isInForeground = terminal?.owner == group
                    }
                case .ended(let status):
                    let ending = ProcessEnding(waitStatus: status)
                    // A script that has called this program must see the Ctrl-C, too.
                    if ending == .killed(signal: SIGINT), let owner = terminal?.owner {
                        if owner == group {
                            interrupted()
                            kill(0, SIGINT)
                        }
                        if [group, getpgrp()].contains(owner) { InterruptedEnd.note() }
                    }
                    // The system tells the end of a terminal only to the shell and to the command.
                    if isInForeground, !Interruption.isDetached, !Terminal.isOpen { interrupted() }
                    return ending.code
                case nil: break
                }
            }
        }
        // The guard was killed. What is not in its group ends in `finish`.
        kill(-group, SIGKILL)
        return 128 + SIGKILL
    }

    private func begun(_ group: pid_t) {
        state.withLock { state in
            state.hasBegun = true
            for number in state.early { GuardedGroup.signal(number, group) }
        }
    }

    /// Handles that the terminal has stopped the command.
    private func paused(_ group: pid_t, by number: CInt, _ terminal: Terminal?) {
        if number != SIGTSTP, terminal?.owner == getpgrp() {
            // The command wants the terminal, and we have it.
            terminal?.give(to: group)
        } else {
            // Stop like the command, so that the shell asks for the next one.
            if terminal?.owner == group { terminal?.give(to: getpgrp()) }
            stop()
            // In the background it runs without the terminal.
            if terminal?.owner == getpgrp() { terminal?.give(to: group) }
        }
        kill(-group, SIGCONT)
    }

    /// Stops this program, and returns when it continues.
    private func stop() {
        let continued = DispatchSemaphore(value: 0)
        let sources = SignalSources.start([SIGCONT]) { _ in continued.signal() }
        kill(0, SIGTSTP)
        // Another thread handles the signal, and this one could go on for a moment. Without a shell nothing stops
        // us, and the command will try again.
        _ = continued.wait(timeout: .now() + .seconds(1))
        for source in sources { source.cancel() }
    }
}
