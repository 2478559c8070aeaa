import CReaper
import ServerHosts
import ServerProbes
import SystemCalls

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// The work of a guard: it starts the command, reports how it goes, and ends it when its lock ends.
///
/// On Linux the guard becomes the parent of all processes that the command leaves. So it has no children
/// any more exactly when nothing of the command is left, whatever groups and sessions were made.
struct GuardDuty {
    private let socket: CInt
    private let words: [String]
    /// The open files that the command gets, except the first three.
    private let inherited: [CInt]
    private let signals: SignalPipe
    private let handled: [CInt]
    private var plan = GuardPlan()
    private var input = LineBuffer()
    /// Whether the verb still has its end of the socket.
    private var isOpen = true
    private var isAdopting = false
    /// The process of the command, until it has ended.
    private var command: pid_t?
    private var hasChildren = false
    /// Signals that came before the command had begun.
    private var early: Set<CInt> = []

    /// Takes over the signals; nil if the system has no pipe left.
    init?(_ socket: CInt, _ words: [String]) {
        (self.socket, self.words) = (socket, words)
        inherited = LocalProcess.inheritable.filter { $0 != socket }
        handled = CommandGuard.handled
        guard let signals = SignalPipe(handled + [SIGTSTP, SIGTTIN, SIGTTOU, SIGCHLD]) else {
            return nil
        }
        self.signals = signals
        ProcessName.set("command-guard")
        // A verb that is stopped reads nothing, and must not hold up the guard.
        _ = fcntl(socket, F_SETFL, O_NONBLOCK)
    }

    /// Works until the verb has ended, and nothing of a command that needs a lock is left.
    ///
    /// Returns false if processes are left that the system does not let us kill.
    mutating func perform() -> Bool {
        report(.ready)
        while true {
            let hasInput = wait()
            let arrivals = signals.next()
            for number in arrivals { pass(number) }
            // Not earlier: the Ctrl-C that has ended the command must be known first.
            if arrivals.contains(SIGCHLD) { reap() }
            if hasInput { read() }
            if !isOpen, plan.isFree || !hasWork { return true }
            switch plan.passed(now: BootClock.seconds) {
            case .leave: return !hasWork
            case let action?: perform(action)
            case nil: break
            }
        }
    }

    /// Waits until something happens or is due; returns whether the verb has said something.
    private func wait() -> Bool {
        var milliseconds = plan.pause(now: BootClock.seconds) * 1000
        // No signal tells the end of a process that is not our child.
        if !isOpen, !isAdopting { milliseconds = min(milliseconds, 10) }
        var sources = [
            pollfd(fd: signals.descriptor, events: Int16(POLLIN), revents: 0),
            pollfd(fd: isOpen ? socket : -1, events: Int16(POLLIN), revents: 0),
        ]
        let count = unsafe poll(&sources, 2, CInt(milliseconds.rounded(.up)))
        return count > 0 && sources[1].revents != 0
    }

    private mutating func read() {
        var buffer = [UInt8](repeating: 0, count: 4096)
        let count = Platform.read(socket, &buffer)
        if count < 0, errno == EINTR || errno == EAGAIN { return }
        guard count > 0 else {
            isOpen = false
            if let action = plan.released(now: BootClock.seconds) { perform(action) }
            return
        }
        for line in input.add(buffer[..<count]) {
            switch GuardOrder(line) {
            case .hold(let limit): plan.prolonged(limit)
            case .start: start()
            case .free: plan.freed()
            case nil: break
            }
        }
    }

    private func report(_ news: GuardReport) {
        _ = Platform.send(Array(news.line.utf8), to: socket)
    }

    private mutating func start() {
        // The lock can end before the command begins.
        _ = plan.passed(now: BootClock.seconds)
        guard command == nil, !plan.isEnding else { return report(.ended(status: SIGKILL)) }
        if !plan.isFree { isAdopting = aviary_adopt_orphans() == 1 }
        let (pid, failure) = LocalProcess.spawn(
            words[0], Array(words.dropFirst()), adding: [], inherited.map { ($0, $0) },
            sharesTerminal: true, resetting: handled + [SIGTSTP, SIGTTIN, SIGTTOU])
        // A program that reads the output of the command must not wait for the guard.
        let nothing = Platform.open("/dev/null", O_RDWR | O_CLOEXEC, 0)
        for standard in 0..<CInt(3) { _ = dup2(nothing, standard) }
        for descriptor in inherited + [nothing] { _ = Platform.close(descriptor) }
        guard failure == 0 else { return report(.failed(failure)) }
        (command, hasChildren) = (pid, true)
        report(.begun)
        if early.contains(SIGINT) { report(.interrupted) }
        for number in early { kill(pid, number) }
    }

    /// Handles a signal for the group of the command.
    private mutating func pass(_ number: CInt) {
        guard handled.contains(number), !plan.isEnding else { return }
        guard let command else {
            early.insert(number)
            return
        }
        if number == SIGINT { report(.interrupted) }
        // A program such as timeout(1) makes a group of its own, which the signal has not reached.
        if getpgid(command) != getpgrp() {
            kill(command, number)
            kill(command, SIGCONT)
        }
    }

    /// Notes which children have ended or stopped.
    private mutating func reap() {
        var status: CInt = 0
        while true {
            let pid = unsafe waitpid(-1, &status, WNOHANG | WUNTRACED)
            if pid <= 0 {
                hasChildren = pid == 0
                return
            }
            guard pid == command else { continue }
            if status & 0xff == 0x7f {
                report(.stopped(signal: status >> 8 & 0xff))
            } else {
                command = nil
                report(.ended(status: status))
            }
        }
    }

    /// Whether anything of the command is left.
    private var hasWork: Bool { hasChildren || (!isAdopting && !Descendants.running.isEmpty) }

    private func perform(_ action: GuardPlan.Action) {
        let (own, all) = (getpgrp(), Descendants.running)
        switch action {
        case .ask:
            // Also reaches processes that are just beginning. The guard handles the signal, and goes on.
            kill(0, SIGTERM)
            for pid in all where getpgid(pid) != own { kill(pid, SIGTERM) }
            // A stopped process does not end before it continues.
            for pid in all { kill(pid, SIGCONT) }
        case .kill: for pid in all { kill(pid, SIGKILL) }
        case .leave: break
        }
    }
}
