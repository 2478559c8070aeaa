// This process, its environment, its user and its machine.

import CReaper

#if canImport(Darwin)
    import Darwin
    import MachO
#elseif canImport(Glibc)
    import Glibc
#else
    import Musl
#endif

/// The arguments of this process.
package enum ProcessArguments {
    /// Whether all are UTF-8; `CommandLine.arguments` replaces other bytes without an error.
    package static var areText: Bool {
        (0..<Int(CommandLine.argc)).allSatisfy { index in
            guard let word = unsafe CommandLine.unsafeArgv[index] else { return true }
            return unsafe String(validatingCString: word) != nil
        }
    }
}

/// The environment of this process.
package enum ProcessEnvironment {
    /// The value of a variable; nil if it is not set.
    package static subscript(name: String) -> String? {
        get { unsafe getenv(name).map { unsafe String(cString: $0) } }
        set { _ = unsafe newValue.map { unsafe setenv(name, $0, 1) } ?? unsetenv(name) }
    }

    /// All variables, each as `NAME=VALUE`.
    package static var entries: [String] { rawEntries.map(text) }

    /// The entries as C strings: a value need not be UTF-8.
    static var rawEntries: [[CChar]] {
        var all: [[CChar]] = []
        var next = unsafe environ
        while let entry = unsafe next.pointee {
            all.append(unsafe Array(UnsafeBufferPointer(start: entry, count: strlen(entry) + 1)))
            unsafe next += 1
        }
        return all
    }
}

/// This process.
package enum OwnProcess {
    package static var id: Int32 { getpid() }
    package static var parent: Int32 { getppid() }
    package static var user: UInt32 { getuid() }
    package static var group: UInt32 { getgid() }
    package static var effectiveUser: UInt32 { geteuid() }
    package static var effectiveGroup: UInt32 { getegid() }

    /// The path of the running program; nil if it is unknown.
    package static var program: String? {
        #if canImport(Darwin)
            var buffer = [CChar](repeating: 0, count: 4096)
            var size = UInt32(buffer.count)
            guard unsafe _NSGetExecutablePath(&buffer, &size) == 0 else { return nil }
            return Files.resolved(text(buffer)) ?? text(buffer)
        #else
            // The kernel adds this mark if a newer build has replaced the file.
            let mark = " (deleted)"
            return Files.target(ofLink: "/proc/self/exe").map {
                $0.hasSuffix(mark) ? String($0.dropLast(mark.count)) : $0
            }
        #endif
    }

    /// The name of this machine.
    package static var hostName: String {
        var buffer = [CChar](repeating: 0, count: 257)
        return unsafe gethostname(&buffer, 256) == 0 ? text(buffer) : ""
    }

    /// How many files the process may open.
    package static var openFilesMax: Int {
        var limit = rlimit()
        return unsafe getrlimit(openFiles, &limit) == 0 ? Int(clamping: limit.rlim_cur) : 1 << 20
    }

    /// The unit of processor times in /proc.
    package static var ticksPerSecond: Int { max(1, sysconf(Int32(_SC_CLK_TCK))) }
    package static var pageSize: Int { max(4096, sysconf(Int32(_SC_PAGESIZE))) }

    /// Writes what `print` has buffered.
    package static func flushOutput() { fflush(nil) }

    /// Ends the process in the ordinary way.
    package static func end(_ code: Int32) -> Never { exit(code) }

    /// Ends the process without flushing output.
    package static func endAtOnce(_ code: Int32) -> Never { _exit(code) }

    /// Lets the process open as many files as its hard limit allows.
    package static func raiseOpenFilesMax() {
        guard var limit = raisedOpenFiles else { return }
        unsafe setrlimit(openFiles, &limit)
    }

    /// How many files the process could open after that.
    package static var openFilesCeiling: Int {
        raisedOpenFiles.map { Int(clamping: $0.rlim_cur) } ?? 1 << 20
    }

    #if canImport(Glibc)
        private static let openFiles = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
    #else
        private static let openFiles = RLIMIT_NOFILE
    #endif

    private static var raisedOpenFiles: rlimit? {
        var limit = rlimit()
        guard unsafe getrlimit(openFiles, &limit) == 0 else { return nil }
        #if canImport(Darwin)
            // The hard limit is usually infinite, and setrlimit(2) of macOS refuses that.
            limit.rlim_cur = max(limit.rlim_cur, min(rlim_t(OPEN_MAX), limit.rlim_max))
        #else
            limit.rlim_cur = limit.rlim_max
        #endif
        return limit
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

    package static var processGroup: Int32 { getpgrp() }

    /// Replaces the name by which `killall` and `pkill` find this process, on Linux only.
    ///
    /// A process that cleans up after another one must not end with it when a user types `killall aviary`.
    package static func setName(_ name: String) { setName(name, of: "self") }

    /// Replaces the name that `top -H` shows for the calling thread, on Linux only.
    package static func setThreadName(_ name: String) { setName(name, of: "thread-self") }

    private static func setName(_ name: String, of task: String) {
        guard let file = try? Descriptor.open("/proc/\(task)/comm", .write) else { return }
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

    /// Runs `body` as this user; the caller must be root, and loses its supplementary groups.
    package static func acting<Result>(as user: UserAccount, _ body: () throws -> Result) throws
        -> Result
    {
        let group = getegid()
        defer { _ = (seteuid(0), setegid(group)) }
        guard setgroups(0, nil) == 0, setegid(user.group) == 0, seteuid(user.id) == 0 else {
            throw SystemError.last
        }
        return try body()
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

    /// Whether the system is Linux, which has /proc, systemd and containers without a virtual machine.
    package static var isLinux: Bool {
        #if os(Linux)
            true
        #else
            false
        #endif
    }

    /// Returns whether it takes too long to create, sync and remove a file.
    ///
    /// The caller never waits longer.
    package static func diskHangs(at path: String, milliseconds: Int) -> Bool {
        unsafe aviary_disk_hangs(path, Int32(milliseconds)) == 1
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

/// A user of this machine.
package struct UserAccount: Sendable {
    package let name: String
    package let id: UInt32
    package let group: UInt32
    package let home: String

    package init?(named name: String) { unsafe self.init(getpwnam(name)?.pointee) }

    package init?(id: UInt32) { unsafe self.init(getpwuid(id)?.pointee) }

    private init?(_ entry: passwd?) {
        guard let entry = unsafe entry else { return nil }
        name = unsafe String(cString: entry.pw_name)
        id = unsafe entry.pw_uid
        group = unsafe entry.pw_gid
        home = unsafe String(cString: entry.pw_dir)
    }

    /// Returns the name of a group of users; nil if it has none.
    package static func name(ofGroup id: UInt32) -> String? {
        unsafe getgrgid(id).map { unsafe String(cString: $0.pointee.gr_name) }
    }
}
