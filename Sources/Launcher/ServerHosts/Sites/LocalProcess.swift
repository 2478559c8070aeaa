import Messages
internal import ServerProbes
internal import Specs
internal import Synchronization
import SystemCalls

#if canImport(Darwin)
    package import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    package import Musl
#endif

/// The process of one server on this machine, in its own session.
///
/// The pid file is locked. The server inherits the lock and holds it until it ends, so the lock
/// shows whether the server runs. It does not matter if another process has got the same process id
/// since.
///
/// The binary may be a script that starts the server and keeps running. The process that holds the
/// lock counts as the server. A signal also goes to everything that the script has started.
package struct LocalProcess {
    private let path: String
    private let id: Int

    /// The server whose folder is `path`.
    init(path: String, id: Int) {
        self.path = path
        self.id = id
    }

    init(_ folder: ServerFolder) { self.init(path: folder.path, id: folder.server.id) }

    private var pidPath: String { path + "/server.pid" }
    private var logPath: String { path + "/server.log" }

    /// Process groups that were told to end, by the folders of their servers.
    private static let ending: Mutex<[String: Set<pid_t>]> = Mutex([:])

    /// The process id; nil if the server does not run.
    var pid: Int32? { holder ?? leftover }

    /// A process that was told to end and still runs, although the lock is free.
    private var leftover: Int32? {
        let groups = LocalProcess.ending.withLock { $0[path] ?? [] }
        for group in groups.sorted() {
            if let pid = LockHolders.member(ofGroup: group) { return pid }
        }
        if !groups.isEmpty { LocalProcess.ending.withLock { $0[path] = nil } }
        return nil
    }

    private var holder: Int32? {
        let descriptor = unsafe open(pidPath, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return nil }
        defer { _ = Platform.close(descriptor) }
        if flock(descriptor, LOCK_SH | LOCK_NB) == 0 { return nil }
        let holders = LockHolders(of: descriptor)
        // The file is locked and empty: the server is starting, and writes its process id in a
        // moment.
        for _ in 0..<200 {
            var buffer = [UInt8](repeating: 0, count: 32)
            let count = unsafe pread(descriptor, &buffer, buffer.count, 0)
            let digits = buffer[..<max(0, count)].prefix { $0 >= 48 && $0 <= 57 }
            if let pid = Int32(String(decoding: digits, as: UTF8.self)) {
                // The script may have ended, while another process still holds the lock.
                return holders?.contains(pid) == false ? holders?.all.first ?? pid : pid
            }
            if flock(descriptor, LOCK_SH | LOCK_NB) == 0 { return nil }
            MonotonicClock.sleep(milliseconds: 5)
        }
        return nil
    }

    /// Sends a signal; returns false if the server does not run.
    ///
    /// Signal 0 only checks whether this user may send one.
    @discardableResult
    func signal(_ number: CInt) throws(LauncherError) -> Bool {
        guard let pid else { return false }
        let targets = number == 0 ? [pid] : targets(of: pid)
        if number == SIGTERM || number == SIGKILL {
            let groups = targets.filter { $0 < 0 }.map { -$0 }
            LocalProcess.ending.withLock { $0[path, default: []].formUnion(groups) }
        }
        var isDone = false
        for target in targets {
            if kill(target, number) == 0 {
                isDone = true
            } else if errno == EPERM {
                throw LauncherError(
                    "server \(id) belongs to another user, so you may not send a signal to its "
                        + "process \(pid): 'ps -o user= -p \(pid)' shows the user. Run the same "
                        + "command as that user, or with sudo")
            }
        }
        return isDone
    }

    /// Returns the groups of the process and of all other holders of the lock, as `kill` takes
    /// them.
    private func targets(of pid: Int32) -> [pid_t] {
        var processes = [pid]
        let descriptor = unsafe open(pidPath, O_RDONLY | O_CLOEXEC)
        if descriptor >= 0 {
            processes += LockHolders(of: descriptor)?.all ?? []
            _ = Platform.close(descriptor)
        }
        let own = getsid(0)
        let all = processes.map { process in
            let group = getpgid(process)
            // A process in the launcher's session shares its group with other programs.
            return group > 1 && getsid(process) != own ? -group : process
        }
        return Set(all).sorted()
    }

    /// Starts the server from `binary`, in its own session.
    ///
    /// The server then continues when the launcher ends, and a Ctrl-C in the terminal does not
    /// reach it.
    func start(
        _ binary: String, _ sockets: [(name: String, socket: PortReservation)],
        adding variables: [String] = []
    ) throws(LauncherError) {
        let lock = unsafe open(
            pidPath, O_RDWR | O_CREAT | O_CLOEXEC, mode_t(0o644))
        guard lock >= 0 else { throw cannotOpen(pidPath) }
        defer { _ = Platform.close(lock) }
        guard isLocked(lock) else {
            throw LauncherError(
                "server \(id) is being started by another process: \(pidPath) is locked. "
                    + "'aviary status' shows whether the server runs")
        }
        ftruncate(lock, 0)
        let log = unsafe open(
            logPath, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, mode_t(0o644))
        guard log >= 0 else { throw cannotOpen(logPath) }
        defer { _ = Platform.close(log) }
        var inherited: [(from: CInt, to: CInt)] = [(log, 1), (log, 2), (lock, 9)]
        var announced: [String] = []
        for (index, socket) in sockets.enumerated() {
            inherited.append((socket.socket.descriptor, CInt(10 + index)))
            announced.append("\(socket.name)=\(10 + index)")
        }
        let (pid, failure) = LocalProcess.spawn(
            binary, ["server", path + "/zoo.cfg"],
            adding: variables + [
                "AVIARY_LISTEN_FDS=" + announced.joined(separator: ","),
                // The server writes its process id, too, because this launcher could be killed
                // first.
                "AVIARY_PID_FD=9",
            ], inherited)
        guard failure == 0 else {
            throw LauncherError(
                "server \(id) could not be started: \(binary): \(Platform.text(of: failure)). "
                    + "Look at it with 'ls -l \(binary)'")
        }
        // If the binary is a script, its server may already have written its own process id.
        guard lseek(lock, 0, SEEK_END) == 0 else { return }
        let text = Array("\(pid)\n".utf8)
        _ = unsafe pwrite(lock, text, text.count, 0)
    }

    /// Takes the lock.
    ///
    /// It may have to wait for a process that only checks whether the server runs.
    private func isLocked(_ descriptor: CInt) -> Bool {
        for _ in 0..<40 {
            if flock(descriptor, LOCK_EX | LOCK_NB) == 0 { return true }
            MonotonicClock.sleep(milliseconds: 5)
        }
        return false
    }

    private func cannotOpen(_ file: String) -> LauncherError {
        let failure = Platform.text(of: errno)
        return LauncherError(
            "server \(id) could not be started: \(file): \(failure). Look at its "
                + "owner and rights with 'ls -la \(path)'")
    }
}
