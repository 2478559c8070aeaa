import Messages
import Specs
internal import Synchronization
import SystemCalls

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
    private static let ending: Mutex<[String: Set<Int32>]> = Mutex([:])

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
        guard let descriptor = try? Descriptor.open(pidPath) else { return nil }
        defer { Descriptor.close(descriptor) }
        if Descriptor.tryLock(descriptor, isShared: true) { return nil }
        let holders = LockHolders(of: descriptor)
        // The file is locked and empty: the server is starting, and writes its process id in a
        // moment.
        for _ in 0..<200 {
            let bytes = (try? Descriptor.read(descriptor, count: 32, at: 0)) ?? []
            let digits = bytes.prefix { $0 >= 48 && $0 <= 57 }
            if let pid = Int32(String(decoding: digits, as: UTF8.self)) {
                // The script may have ended, while another process still holds the lock.
                return holders?.contains(pid) == false ? holders?.all.first ?? pid : pid
            }
            if Descriptor.tryLock(descriptor, isShared: true) { return nil }
            MonotonicClock.sleep(milliseconds: 5)
        }
        return nil
    }

    /// Sends a signal; returns false if the server does not run.
    @discardableResult
    func signal(_ signal: Signal) throws(LauncherError) -> Bool {
        guard let pid else { return false }
        let targets = signal == .probe ? [pid] : targets(of: pid)
        if signal == .terminate || signal == .kill {
            let groups = targets.filter { $0 < 0 }.map { -$0 }
            LocalProcess.ending.withLock { $0[path, default: []].formUnion(groups) }
        }
        var isDone = false
        for target in targets {
            do {
                try signal.send(to: target)
                isDone = true
            } catch {
                guard error == .notPermitted else { continue }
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
    private func targets(of pid: Int32) -> [Int32] {
        var processes = [pid]
        if let descriptor = try? Descriptor.open(pidPath) {
            processes += LockHolders(of: descriptor)?.all ?? []
            Descriptor.close(descriptor)
        }
        let own = Processes.session(of: 0)
        let all = processes.map { process in
            let group = Processes.group(of: process)
            // A process in the launcher's session shares its group with other programs.
            return group > 1 && Processes.session(of: process) != own ? -group : process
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
        let lock = try open(pidPath, [.readWrite, .create])
        defer { Descriptor.close(lock) }
        guard isLocked(lock) else {
            throw LauncherError(
                "server \(id) is being started by another process: \(pidPath) is locked. "
                    ++ "'\(run: .status)' shows whether the server runs")
        }
        Descriptor.overwrite(lock, with: "")
        let log = try open(logPath, [.write, .create, .append])
        defer { Descriptor.close(log) }
        var inherited: [(from: CInt, to: CInt)] = [(log, 1), (log, 2), (lock, 9)]
        var announced: [String] = []
        for (index, socket) in sockets.enumerated() {
            inherited.append((socket.socket.descriptor, CInt(10 + index)))
            announced.append("\(socket.name)=\(10 + index)")
        }
        let pid: Int32
        do {
            pid = try Processes.spawn(
                binary, ["server", path + "/zoo.cfg"],
                adding: variables + [
                    "AVIARY_LISTEN_FDS=" + announced.joined(separator: ","),
                    // The server writes its process id, too, because this launcher could be killed
                    // first.
                    "AVIARY_PID_FD=9",
                ], inherited)
        } catch {
            throw LauncherError(
                "server \(id) could not be started: \(binary): \(error). "
                    + "Look at it with 'ls -l \(binary)'")
        }
        // If the binary is a script, its server may already have written its own process id.
        if FileStatus(descriptor: lock)?.size == 0 { Descriptor.write("\(pid)\n", atStartOf: lock) }
    }

    /// Takes the lock.
    ///
    /// It may have to wait for a process that only checks whether the server runs.
    private func isLocked(_ descriptor: CInt) -> Bool {
        for _ in 0..<40 {
            if Descriptor.tryLock(descriptor) { return true }
            MonotonicClock.sleep(milliseconds: 5)
        }
        return false
    }

    private func open(_ file: String, _ options: Descriptor.Options) throws(LauncherError) -> CInt {
        do { return try Descriptor.open(file, options) } catch {
            throw LauncherError(
                "server \(id) could not be started: \(file): \(error). Look at its "
                    + "owner and rights with 'ls -la \(path)'")
        }
    }
}
