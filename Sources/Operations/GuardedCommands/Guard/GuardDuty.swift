import SystemCalls

/// The work of a guard: it starts the command, reports how it goes, and ends it when its lock ends.
///
/// On Linux the guard becomes the parent of all processes that the command leaves. So it has no children
/// any more exactly when nothing of the command is left, whatever groups and sessions were made.
package struct GuardDuty {
    private let socket: CInt
    private let words: [String]
    /// The open files that the command gets, except the first three.
    private let inherited: [CInt]
    private let signals: SignalPipe
    private let handled = CommandSignals.handled
    private var plan = GuardPlan()
    private var input = LineBuffer()
    /// Whether the subcommand still has its end of the socket.
    private var isOpen = true
    private var isAdopting = false
    /// The process of the command, until it has ended.
    private var command: Int32?
    private var hasChildren = false
    /// Signals that came before the command had begun.
    private var early: Set<Signal> = []

    /// Takes over the signals; nil if the system has no pipe left.
    package init?(_ socket: CInt, _ words: [String]) {
        (self.socket, self.words) = (socket, words)
        inherited = Descriptor.inheritable.filter { $0 != socket }
        guard let signals = SignalPipe(handled + CommandSignals.stopping + [.child]) else {
            return nil
        }
        self.signals = signals
        OwnProcess.setName("command-guard")
        // A subcommand that is stopped reads nothing, and must not hold up the guard.
        Descriptor.setBlocking(false, socket)
    }

    /// Works until the subcommand has ended, and nothing of a command that needs a lock is left.
    ///
    /// Returns false if processes are left that the system does not let us kill.
    package mutating func perform() -> Bool {
        report(.ready)
        while true {
            let hasInput = wait()
            let arrivals = signals.next()
            for signal in arrivals { pass(signal) }
            // Not earlier: the Ctrl-C that has ended the command must be known first.
            if arrivals.contains(.child) { reap() }
            if hasInput { read() }
            if !isOpen, plan.isFree || !hasWork { return true }
            switch plan.passed(now: BootClock.seconds) {
            case .leave: return !hasWork
            case let action?: perform(action)
            case nil: break
            }
        }
    }

    /// Waits until something happens or is due; returns whether the subcommand has said something.
    private func wait() -> Bool {
        var seconds = plan.pause(now: BootClock.seconds)
        // No signal tells the end of a process that is not our child.
        if !isOpen, !isAdopting { seconds = min(seconds, 0.01) }
        let sources = [signals.descriptor] + (isOpen ? [socket] : [])
        return Descriptor.wait(toRead: sources, seconds: seconds).contains(socket)
    }

    private mutating func read() {
        var bytes: [UInt8] = []
        do { bytes = try Descriptor.read(socket, count: 4096) } catch {
            if error == .wouldBlock { return }
        }
        guard !bytes.isEmpty else {
            isOpen = false
            if let action = plan.released(now: BootClock.seconds) { perform(action) }
            return
        }
        for line in input.add(bytes[...]) {
            switch GuardOrder(line) {
            case .hold(let limit): plan.prolonged(limit)
            case .start: start()
            case .free: plan.freed()
            case nil: break
            }
        }
    }

    private func report(_ news: GuardReport) {
        _ = try? StreamSocket.sendSome(Array(news.line.utf8)[...], to: socket)
    }

    private mutating func start() {
        // The lock can end before the command begins.
        _ = plan.passed(now: BootClock.seconds)
        guard command == nil, !plan.isEnding else {
            return report(.ended(status: Signal.kill.number))
        }
        if !plan.isFree { isAdopting = OwnProcess.adoptOrphans() }
        let pid: Int32
        do {
            defer { closeFilesOfCommand() }
            pid = try Processes.spawn(
                words[0], Array(words.dropFirst()), inherited.map { ($0, $0) },
                sharesTerminal: true, resetting: handled + CommandSignals.stopping)
        } catch {
            return report(.failed(error.number))
        }
        (command, hasChildren) = (pid, true)
        report(.begun)
        if early.contains(.interrupt) { report(.interrupted) }
        for signal in early { try? signal.send(to: pid) }
    }

    /// A program that reads the output of the command must not wait for the guard.
    private func closeFilesOfCommand() {
        let nothing = (try? Descriptor.open("/dev/null", .readWrite)) ?? -1
        for standard in 0..<CInt(3) { try? Descriptor.copy(nothing, to: standard) }
        for descriptor in inherited + [nothing] { Descriptor.close(descriptor) }
    }

    /// Handles a signal for the group of the command.
    private mutating func pass(_ signal: Signal) {
        guard handled.contains(signal), !plan.isEnding else { return }
        guard let command else {
            early.insert(signal)
            return
        }
        if signal == .interrupt { report(.interrupted) }
        // A program such as timeout(1) makes a group of its own, which the signal has not reached.
        if Processes.group(of: command) != OwnProcess.processGroup {
            try? signal.send(to: command)
            try? Signal.resume.send(to: command)
        }
    }

    /// Notes which children have ended or stopped.
    private mutating func reap() {
        do {
            while let (pid, change) = try Processes.nextChange() {
                guard pid == command else { continue }
                switch change {
                case .stopped(let signal): report(.stopped(signal: signal.number))
                case .ended(let status):
                    command = nil
                    report(.ended(status: status))
                }
            }
            hasChildren = true
        } catch {
            hasChildren = false
        }
    }

    /// Whether anything of the command is left.
    private var hasWork: Bool { hasChildren || (!isAdopting && !Descendants.running.isEmpty) }

    private func perform(_ action: GuardPlan.Action) {
        let (own, all) = (OwnProcess.processGroup, Descendants.running)
        switch action {
        case .ask:
            // Also reaches processes that are just beginning. The guard handles the signal, and goes on.
            try? Signal.terminate.send(to: 0)
            for pid in all where Processes.group(of: pid) != own {
                try? Signal.terminate.send(to: pid)
            }
            // A stopped process does not end before it continues.
            for pid in all { try? Signal.resume.send(to: pid) }
        case .kill: for pid in all { try? Signal.kill.send(to: pid) }
        case .leave: break
        }
    }
}
