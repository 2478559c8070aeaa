import Configuration
import Storage

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// The server's access to its own process: limits, memory, and facts for `envi`.
enum ServerProcess {
    /// Prepares the process: a closed connection must not end it, and many clients need many
    /// descriptors.
    static func prepare() {
        signal(SIGPIPE, SIG_IGN)
        // The first process in a container becomes the parent of orphaned processes. With this
        // setting they leave no zombies.
        if getpid() == 1 { signal(SIGCHLD, SIG_IGN) }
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

    /// Writes the process id to the file descriptor that the launcher passes in `AVIARY_PID_FD`.
    ///
    /// The launcher could write it itself, but it may be killed between the start and that moment.
    static func announce() {
        takeFile()
        guard let text = unsafe getenv("AVIARY_PID_FD"),
            let descriptor = CInt(unsafe String(cString: text))
        else { return }
        _ = unsafe unsetenv("AVIARY_PID_FD")
        let number = Array("\(getpid())\n".utf8)
        _ = unsafe pwrite(descriptor, number, number.count, 0)
    }

    /// Returns the settings in the environment variables.
    static func serverEnvironment() -> ServerEnvironment {
        var result = ServerEnvironment { name in
            unsafe getenv(name).map { unsafe String(cString: $0) }
        }
        for fact in environment() where fact.value != "<NA>" { result.facts[fact.key] = fact.value }
        return result
    }

    /// Locks the file in `AVIARY_PID_FILE` for the lifetime of this process, and writes the process
    /// id to it.
    ///
    /// The launcher finds a server in this way if another program has started it.
    private static func takeFile() {
        guard let path = unsafe getenv("AVIARY_PID_FILE") else { return }
        let descriptor = unsafe open(path, O_RDWR | O_CREAT | O_CLOEXEC, mode_t(0o644))
        guard descriptor >= 0, flock(descriptor, LOCK_EX | LOCK_NB) == 0 else { return }
        ftruncate(descriptor, 0)
        let number = Array("\(getpid())\n".utf8)
        _ = unsafe pwrite(descriptor, number, number.count, 0)
    }

    /// The most descriptors that the process may have.
    static var openFilesMax: Int {
        var limit = rlimit()
        #if canImport(Glibc)
            let result = unsafe getrlimit(__rlimit_resource_t(RLIMIT_NOFILE.rawValue), &limit)
        #else
            let result = unsafe getrlimit(RLIMIT_NOFILE, &limit)
        #endif
        return result == 0 ? Int(clamping: limit.rlim_cur) : .max
    }

    /// Returns the number of open descriptors and the limit.
    static func figures() -> [(key: String, value: String)] {
        #if canImport(Glibc)
            let list = "/proc/self/fd"
        #else
            let list = "/dev/fd"
        #endif
        let open = (try? POSIXFileSystem().list(list).count) ?? 0
        return [
            ("open_file_descriptor_count", String(open)),
            ("max_file_descriptor_count", String(openFilesMax)),
        ]
    }

    /// The user that runs this process.
    static var user: String {
        for name in ["USER", "LOGNAME"] where variable(name) != "<NA>" { return variable(name) }
        return getuid() == 0 ? "root" : String(getuid())
    }

    /// Returns the lines of `envi`.
    ///
    /// Values that only a JVM has are `<NA>`.
    static func environment() -> [(key: String, value: String)] {
        var names = utsname()
        unsafe uname(&names)
        // Java uses this name.
        let machine = field(names.machine)
        let architecture = machine == "x86_64" ? "amd64" : machine
        let system = field(names.sysname), release = field(names.release)
        return [
            ("host.name", field(names.nodename)),
            ("java.version", "<NA>"), ("java.vendor", "<NA>"), ("java.home", "<NA>"),
            ("java.class.path", "<NA>"), ("java.library.path", "<NA>"),
            ("java.io.tmpdir", "<NA>"), ("java.compiler", "<NA>"),
            ("os.name", system), ("os.arch", architecture), ("os.version", release),
            ("user.name", user), ("user.home", variable("HOME")),
            ("user.dir", AbsolutePath.directory),
        ] + memory()
    }

    private static var pageSize: Int64 { Int64(sysconf(Int32(_SC_PAGESIZE))) }

    /// The memory of the machine, in bytes.
    static var memorySize: Int64 { Int64(sysconf(Int32(_SC_PHYS_PAGES))) &* pageSize }

    /// Returns the memory of the machine.
    ///
    /// Apache ZooKeeper reports the memory of the JVM there.
    private static func memory() -> [(key: String, value: String)] {
        let all = memorySize >> 20
        #if canImport(Darwin)
            let free = all
        #else
            let free = (Int64(sysconf(Int32(_SC_AVPHYS_PAGES))) &* pageSize) >> 20
        #endif
        return [
            ("os.memory.free", "\(free)MB"), ("os.memory.max", "\(all)MB"),
            ("os.memory.total", "\(all)MB"),
        ]
    }

    private static func field<Tuple>(_ tuple: Tuple) -> String {
        // A C string in an array of characters.
        let bytes = unsafe withUnsafeBytes(of: tuple) { unsafe Array($0) }
        return String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self)
    }

    private static func variable(_ name: String) -> String {
        guard let value = unsafe getenv(name) else { return "<NA>" }
        return unsafe String(cString: value)
    }
}
