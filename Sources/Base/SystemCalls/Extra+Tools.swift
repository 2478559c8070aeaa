// Calls for a process that guards a command, and for the first process of a container.

import CReaper

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#else
    import Musl
#endif

/// The clock that also counts while the machine sleeps, and is the same in all processes.
package enum BootClock {
    package static var seconds: Double {
        var time = timespec()
        #if canImport(Darwin)
            unsafe clock_gettime(CLOCK_MONOTONIC, &time)
        #else
            unsafe clock_gettime(CLOCK_BOOTTIME, &time)
        #endif
        return Double(time.tv_sec) + Double(time.tv_nsec) / 1e9
    }
}

extension Signal {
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

/// The terminal of this process.
///
/// One process group at a time can read it and gets its signals, such as that of Ctrl-C.
package struct ControllingTerminal {
    private let descriptor: CInt

    /// Opens the terminal; nil if this process has none.
    package init?() {
        guard let descriptor = try? Descriptor.open("/dev/tty", .readWrite) else { return nil }
        self.descriptor = descriptor
        // Otherwise, a process in the background would stop when it takes the terminal back.
        Signal.terminalOutput.ignore()
    }

    /// Whether this process still has a terminal.
    package static var isOpen: Bool {
        let terminal = ControllingTerminal()
        terminal?.close()
        return terminal != nil
    }

    /// The group that has the terminal.
    package var owner: Int32 { tcgetpgrp(descriptor) }

    /// Gives the terminal to a group of this session.
    package func give(to group: Int32) { tcsetpgrp(descriptor, group) }

    package func close() { Descriptor.close(descriptor) }
}

extension OwnProcess {
    package static var processGroup: Int32 { getpgrp() }

    /// Replaces the name by which `killall` and `pkill` find this process, on Linux only.
    ///
    /// A process that cleans up after another one must not end with it when a user types `killall aviary`.
    package static func setName(_ name: String) {
        guard let file = try? Descriptor.open("/proc/self/comm", .write) else { return }
        try? Descriptor.write(Array(name.utf8), to: file)
        Descriptor.close(file)
    }

    /// Becomes the parent of all descendants whose own parent ends; false if the system cannot do that.
    package static func adoptOrphans() -> Bool { aviary_adopt_orphans() == 1 }

    /// Whether this process has children, running or ended; collects none of them.
    package static var hasChildren: Bool {
        var end = unsafe siginfo_t()
        return unsafe waitid(P_ALL, 0, &end, WEXITED | WNOHANG | WNOWAIT) == 0
    }

    /// Switches to a user permanently, and leaves all other groups.
    package static func become(user: UInt32, group: UInt32) throws(SystemError) {
        guard unsafe setgroups(1, [group]) == 0, setgid(group) == 0, setuid(user) == 0,
            getuid() == user, geteuid() == user, getegid() == group
        else { throw .last }
    }

    /// Replaces this process with a program of the search path; returns only if that fails.
    ///
    /// The program inherits which signals are ignored, and which are blocked.
    package static func replace(with words: [String]) -> SystemError {
        var list = unsafe words.map { unsafe strdup($0) } + [nil]
        unsafe execvp(words[0], &list)
        return .last
    }
}

extension Processes {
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

    #if canImport(Darwin)
        /// Returns the children of a process, and the members of the group that it leads.
        package static func relatives(of pid: Int32) -> [Int32] {
            [PROC_PPID_ONLY, PROC_PGRP_ONLY].flatMap { kind in
                var pids = [pid_t](repeating: 0, count: 1024)
                let size = CInt(pids.count * MemoryLayout<pid_t>.size)
                let used = unsafe proc_listpids(UInt32(kind), UInt32(pid), &pids, size)
                return pids.prefix(max(0, Int(used)) / MemoryLayout<pid_t>.size).filter { $0 != 0 }
            }
        }
    #endif
}

extension Descriptor {
    /// Lets the next read begin at the start of the file.
    package static func rewind(_ descriptor: CInt) { lseek(descriptor, 0, SEEK_SET) }
}

extension Files {
    /// Returns why this user may not use a file in this way; nil if the user may.
    package static func denial(of rights: Access, _ path: String) -> SystemError? {
        unsafe access(path, rights.rawValue) == 0 ? nil : .last
    }
}

extension SystemError {
    package static let unsupportedAddressFamily = SystemError(EAFNOSUPPORT)
}

extension NetworkAddress {
    /// The resolver's reason why a name has no address.
    package struct UnknownHost: Error { package let reason: String }

    /// Returns the addresses of a host: with `version`, only those of IPv4 or IPv6.
    ///
    /// With `isNumeric`, the host must be an address, and no name is resolved.
    package static func resolve(
        _ host: String, _ port: Int, version: Int?, isNumeric: Bool
    ) throws(UnknownHost) -> [NetworkAddress] {
        var hints = unsafe addrinfo()
        unsafe hints.ai_socktype = streamSocket
        unsafe hints.ai_family = version.map { $0 == 4 ? AF_INET : AF_INET6 } ?? AF_UNSPEC
        unsafe hints.ai_flags = AI_NUMERICSERV | (isNumeric ? AI_NUMERICHOST : 0)
        var list: UnsafeMutablePointer<addrinfo>? = nil
        let code = unsafe getaddrinfo(host, String(port), &hints, &list)
        guard code == 0 else {
            throw UnknownHost(reason: unsafe String(cString: gai_strerror(code)))
        }
        defer { unsafe freeaddrinfo(list) }
        var addresses: [NetworkAddress] = []
        var next = unsafe list
        while let info = unsafe next?.pointee {
            let bytes = unsafe UnsafeRawBufferPointer(
                start: info.ai_addr, count: Int(info.ai_addrlen))
            addresses.append(NetworkAddress(bytes: unsafe Array(bytes)))
            unsafe next = info.ai_next
        }
        return addresses
    }
}
