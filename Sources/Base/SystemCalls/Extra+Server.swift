// Calls that a server, the interactive shell and the fuzzer need.

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#else
    import Musl
#endif

extension MonotonicClock {
    /// Returns the time in whole milliseconds.
    package static func milliseconds() -> Int64 { reading(of: CLOCK_MONOTONIC) }
}

extension WallClock {
    /// Returns the whole milliseconds since 1970.
    package static func milliseconds() -> Int64 { reading(of: CLOCK_REALTIME) }

    /// Returns a time in the zone of this machine, in a format of `strftime`; nil if it has none.
    package static func localText(seconds: Int, format: String) -> String? {
        var seconds = time_t(seconds)
        var fields = unsafe tm()
        var buffer = [CChar](repeating: 0, count: 64)
        guard unsafe localtime_r(&seconds, &fields) != nil else { return nil }
        return unsafe strftime(&buffer, buffer.count, format, &fields) > 0 ? text(buffer) : nil
    }
}

private func reading(of clock: clockid_t) -> Int64 {
    var time = timespec()
    unsafe clock_gettime(clock, &time)
    return Int64(time.tv_sec) * 1000 + Int64(time.tv_nsec) / 1_000_000
}

extension SystemError {
    /// Whether the process or the system has run out of descriptors or memory.
    package var isShortage: Bool { [EMFILE, ENFILE, ENOBUFS, ENOMEM].contains(number) }
}

extension Descriptor {
    /// Writes once at an offset, and ignores a failure.
    package static func writeOnce(_ bytes: [UInt8], to descriptor: CInt, at offset: Int64) {
        _ = unsafe pwrite(descriptor, bytes, bytes.count, off_t(offset))
    }

    package static func resize(_ descriptor: CInt, to size: Int) {
        _ = ftruncate(descriptor, off_t(size))
    }

    /// Whether a write would not block; unlike `wait`, this allocates nothing.
    package static func hasRoom(_ descriptor: CInt, waiting: Bool) -> Bool {
        var polled = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
        return (try? checked { unsafe poll(&polled, 1, waiting ? -1 : 0) }) != 0
    }

    /// Lets `target` stand for the same file as `descriptor`, and keeps whether it is inherited.
    package static func redirect(_ target: CInt, to descriptor: CInt) {
        let flags = fcntl(target, F_GETFD)
        _ = dup2(descriptor, target)
        _ = fcntl(target, F_SETFD, flags)
    }
}

extension NetworkAddress {
    /// Takes the bytes of a `sockaddr`.
    package init(systemFormat: [UInt8]) { self.init(bytes: systemFormat) }

    /// The bytes of the `sockaddr`.
    package var systemFormat: [UInt8] { bytes }

    /// Asks the resolver for the name of the host; nil if it has none.
    package func lookUpName() -> String? {
        var name = [CChar](repeating: 0, count: Int(NI_MAXHOST))
        let code = unsafe call {
            unsafe getnameinfo($0, $1, &name, socklen_t(name.count), nil, 0, NI_NAMEREQD)
        }
        return code == 0 ? text(name) : nil
    }
}

extension StreamSocket {
    /// Sends once without a copy, and returns the number of bytes that were taken: 0 after an error.
    ///
    /// On Darwin, the owner of the socket must have turned off its signals.
    package static func offer(_ bytes: RawSpan, to socket: CInt) -> Int {
        #if canImport(Darwin)
            let flags: CInt = 0
        #else
            let flags = CInt(MSG_NOSIGNAL)
        #endif
        return max(
            0, unsafe bytes.withUnsafeBytes { unsafe send(socket, $0.baseAddress, $0.count, flags) }
        )
    }

    /// Lets an IPv6 socket have its port for IPv4 too, whatever the system's default is.
    package static func includeIPv4(in socket: CInt) {
        var value: CInt = 0
        unsafe setsockopt(
            socket, CInt(IPPROTO_IPV6), IPV6_V6ONLY, &value, socklen_t(MemoryLayout<CInt>.size))
    }

    /// Returns how long ago the peer's last bytes arrived; nil if the system does not tell.
    package static func silentMilliseconds(of socket: CInt) -> Int64? {
        #if os(Linux)
            var info = tcp_info()
            var size = socklen_t(MemoryLayout<tcp_info>.size)
            let result = unsafe getsockopt(socket, CInt(IPPROTO_TCP), TCP_INFO, &info, &size)
            return result == 0 ? Int64(info.tcpi_last_data_recv) : nil
        #else
            return nil
        #endif
    }
}

extension OwnProcess {
    /// Lets the process open as many files as its hard limit allows.
    package static func raiseOpenFilesMax() {
        var limit = rlimit()
        #if canImport(Glibc)
            let resource = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
        #else
            let resource = RLIMIT_NOFILE
        #endif
        guard unsafe getrlimit(resource, &limit) == 0 else { return }
        limit.rlim_cur = limit.rlim_max
        unsafe setrlimit(resource, &limit)
    }

    /// The processor time that the process has used, its own and that of the kernel.
    package static var processorMicroseconds: Int64 {
        var usage = rusage()
        #if canImport(Glibc)
            _ = unsafe getrusage(__rusage_who_t(RUSAGE_SELF.rawValue), &usage)
        #else
            _ = unsafe getrusage(RUSAGE_SELF, &usage)
        #endif
        return [usage.ru_utime, usage.ru_stime].reduce(0) {
            $0 + Int64($1.tv_sec) * 1_000_000 + Int64($1.tv_usec)
        }
    }
}

/// The machine that this process runs on.
package enum OwnMachine {
    /// What `uname` tells.
    package static var names: (host: String, system: String, release: String, processor: String) {
        var names = utsname()
        unsafe uname(&names)
        func field<Tuple>(_ tuple: Tuple) -> String {
            text(
                unsafe withUnsafeBytes(of: tuple) {
                    unsafe $0.map { CChar(truncatingIfNeeded: $0) }
                })
        }
        return (
            field(names.nodename), field(names.sysname), field(names.release), field(names.machine)
        )
    }

    package static var coreCount: Int { max(1, sysconf(Int32(_SC_NPROCESSORS_ONLN))) }

    /// The memory in bytes.
    package static var memorySize: Int64 {
        Int64(sysconf(Int32(_SC_PHYS_PAGES))) &* Int64(OwnProcess.pageSize)
    }

    /// The free memory in bytes; on Darwin, all of it.
    package static var freeMemorySize: Int64 {
        #if canImport(Darwin)
            memorySize
        #else
            Int64(sysconf(Int32(_SC_AVPHYS_PAGES))) &* Int64(OwnProcess.pageSize)
        #endif
    }
}

/// The terminal of standard input, with its own line editing switched off until `leave` is called.
package struct RawTerminal {
    private let before: termios

    package init?() {
        var settings = termios()
        guard unsafe tcgetattr(STDIN_FILENO, &settings) == 0 else { return nil }
        before = settings
        settings.c_lflag &= ~tcflag_t(ICANON | ECHO | ISIG | IEXTEN)
        settings.c_iflag &= ~tcflag_t(IXON | ICRNL)
        guard unsafe tcsetattr(STDIN_FILENO, TCSADRAIN, &settings) == 0 else { return nil }
    }

    package func leave() {
        var settings = before
        _ = unsafe tcsetattr(STDIN_FILENO, TCSADRAIN, &settings)
    }

    /// The width of the terminal of standard output; nil if it is unknown.
    package static var columns: Int? {
        var size = winsize()
        let result = unsafe ioctl(STDOUT_FILENO, UInt(TIOCGWINSZ), &size)
        return result == 0 && size.ws_col > 0 ? Int(size.ws_col) : nil
    }
}
