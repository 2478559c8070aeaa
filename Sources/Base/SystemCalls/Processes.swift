// Other processes: start, wait, and how they have ended.

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#else
    import Musl
#endif

/// The way in which a process has ended.
package enum ProcessEnding: Equatable, Sendable {
    case exited(status: CInt)
    case killed(signal: CInt)

    /// Reads the status that the system reports for a child.
    package init(waitStatus: CInt) {
        let signal = waitStatus & 0x7f
        self = signal == 0 ? .exited(status: waitStatus >> 8 & 0xff) : .killed(signal: signal)
    }

    /// The exit code as shells report it.
    package var code: Int32 {
        switch self {
        case .exited(let status): status
        case .killed(let signal): 128 + signal
        }
    }

    /// The ending as text: "with exit status 1", "by signal 9 (Killed)".
    package var text: String {
        switch self {
        case .exited(let status): return "with exit status \(status)"
        case .killed(let signal):
            let name = unsafe strsignal(signal).map { unsafe String(cString: $0) }
            return "by signal \(signal)\(name.map { " (\($0))" } ?? "")"
        }
    }
}

/// Other processes.
package enum Processes {
    /// Collects a child that has ended; nil while it runs.
    ///
    /// With -1, it collects any child.
    ///
    /// - Throws: An error if there is no such child, also if it was collected before.
    package static func collect(
        _ pid: Int32, waiting: Bool = false
    ) throws(SystemError) -> (pid: Int32, ending: ProcessEnding)? {
        var status: CInt = 0
        let found = try checked { unsafe waitpid(pid, &status, waiting ? 0 : WNOHANG) }
        return found > 0 ? (found, ProcessEnding(waitStatus: status)) : nil
    }

    /// Whether a process exists, or with a negative number a process group.
    package static func exists(_ pid: Int32) -> Bool { kill(pid, 0) == 0 || errno == EPERM }

    /// Returns the process group of a process, or -1; 0 stands for this process.
    package static func group(of pid: Int32) -> Int32 { getpgid(pid) }

    /// Returns the session of a process, or -1; 0 stands for this process.
    package static func session(of pid: Int32) -> Int32 { getsid(pid) }

    /// Starts a program with these descriptors and with the default handling of signals.
    ///
    /// It has a session of its own. With `sharesTerminal`, it is found in the search path, reads this
    /// process's input, and gets the signals of this terminal. `resetting` are more signals whose
    /// handling it must not inherit. `group` is the group of processes that it joins; 0 is a new one.
    package static func spawn(
        _ binary: String, _ arguments: [String], adding entries: [String] = [],
        _ inherited: [(from: CInt, to: CInt)], sharesTerminal: Bool = false,
        resetting more: [Signal] = [], group: Int32? = nil
    ) throws(SystemError) -> Int32 {
        #if canImport(Darwin)
            var actions: posix_spawn_file_actions_t? = nil
            var attributes: posix_spawnattr_t? = nil
        #else
            var actions = unsafe posix_spawn_file_actions_t()
            var attributes = posix_spawnattr_t()
        #endif
        unsafe posix_spawn_file_actions_init(&actions)
        unsafe posix_spawnattr_init(&attributes)
        defer {
            unsafe posix_spawn_file_actions_destroy(&actions)
            unsafe posix_spawnattr_destroy(&attributes)
        }
        if !sharesTerminal {
            unsafe posix_spawn_file_actions_addopen(&actions, 0, "/dev/null", O_RDONLY, 0)
        }
        for (from, to) in inherited {
            unsafe posix_spawn_file_actions_adddup2(&actions, from, to)
        }
        // The launcher ignores or blocks these signals to end a command cleanly. Its children must
        // not.
        var defaults = signalSet([.interrupt, .terminate, .brokenPipe] + more)
        unsafe posix_spawnattr_setsigdefault(&attributes, &defaults)
        var blocked = signalSet([])
        unsafe posix_spawnattr_setsigmask(&attributes, &blocked)
        if let group { unsafe posix_spawnattr_setpgroup(&attributes, group) }
        // POSIX_SPAWN_SETPGROUP, SETSIGDEF and SETSIGMASK; and SETSID, which the headers hide.
        let flags: Int16 = (group == nil ? 0 : 0x2) | 0xc
        #if canImport(Darwin)
            unsafe posix_spawnattr_setflags(&attributes, sharesTerminal ? flags : flags | 0x400)
        #else
            unsafe posix_spawnattr_setflags(&attributes, sharesTerminal ? flags : flags | 0x80)
        #endif
        // A server with a copy of the launcher's connections would keep the launcher's sessions alive.
        for descriptor in Descriptor.inheritable { Descriptor.setInherited(false, descriptor) }
        var words = unsafe ([binary] + arguments).map { unsafe strdup($0) } + [nil]
        var environment = unsafe variables(adding: entries).map { unsafe strdup($0) } + [nil]
        defer {
            unsafe words.forEach { unsafe free($0) }
            unsafe environment.forEach { unsafe free($0) }
        }
        var pid: pid_t = 0
        var result: CInt = 0
        for _ in 0..<100 {
            result =
                sharesTerminal
                ? unsafe posix_spawnp(&pid, binary, &actions, &attributes, &words, &environment)
                : unsafe posix_spawn(&pid, binary, &actions, &attributes, &words, &environment)
            // A newly written program can still be open in a process that another thread is
            // starting.
            guard result == ETXTBSY else { break }
            usleep(10_000)
        }
        if result == 0 { return pid }
        guard result == ENOEXEC, sharesTerminal, binary != "/bin/sh" else {
            throw SystemError(result)
        }
        // A script without '#!' is for the shell, as with `execvp`.
        return try spawn(
            "/bin/sh", ["-c", #"exec "$0" "$@""#, binary] + arguments, adding: entries, inherited,
            sharesTerminal: true, resetting: more, group: group)
    }

    private static func signalSet(_ signals: [Signal]) -> sigset_t {
        var all = sigset_t()
        unsafe sigemptyset(&all)
        for signal in signals { unsafe sigaddset(&all, signal.number) }
        return all
    }

    /// Returns the environment with these variables, as C strings.
    private static func variables(adding entries: [String]) -> [[CChar]] {
        let names = Set(entries.map { $0.prefix { $0 != "=" } })
        return ProcessEnvironment.rawEntries.filter {
            !names.contains(text($0).prefix { $0 != "=" })
        }
            + entries.map { Array($0.utf8CString) }
    }

    /// What has happened to a child.
    package enum Change {
        case stopped(Signal)
        /// `ProcessEnding` reads the status.
        case ended(waitStatus: CInt)
    }

    /// Collects any child that has ended or stopped, without waiting; nil if all run.
    ///
    /// - Throws: An error if this process has no children.
    package static func nextChange() throws(SystemError) -> (pid: Int32, change: Change)? {
        var status: CInt = 0
        let pid = try checked { unsafe waitpid(-1, &status, WNOHANG | WUNTRACED) }
        guard pid > 0 else { return nil }
        let isStopped = status & 0xff == 0x7f
        return (pid, isStopped ? .stopped(Signal(status >> 8 & 0xff)) : .ended(waitStatus: status))
    }

    /// Waits until a child has ended, and does not collect it: no other process gets its id yet.
    package static func waitWithoutCollecting(_ pid: Int32) {
        var end = unsafe siginfo_t()
        _ = try? checked { unsafe waitid(P_PID, id_t(pid), &end, WEXITED | WNOWAIT) }
    }
}
