// How child processes have ended, for messages about servers that do not run.

internal import ServerProbes
package import Storage
internal import Synchronization

#if canImport(Darwin)
    package import Darwin
#elseif canImport(Glibc)
    package import Glibc
#elseif canImport(Musl)
    package import Musl
#endif

/// The way in which a process has ended.
package enum ProcessEnding: Equatable, Sendable {
    case exited(status: CInt)
    case killed(signal: CInt)

    private static let all: Mutex<[pid_t: ProcessEnding]> = Mutex([:])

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

    /// Records how child processes have ended.
    package static func reap() {
        var status: CInt = 0
        while true {
            let pid = unsafe waitpid(-1, &status, WNOHANG)
            guard pid > 0 else { return }
            let ending = ProcessEnding(waitStatus: status)
            all.withLock { $0[pid] = ending }
        }
    }

    /// Returns how a child of this process has ended; nil if it is no child, or still runs.
    package static func of(_ pid: pid_t) -> ProcessEnding? { all.withLock { $0[pid] } }
}

extension ServerFolder {
    /// Returns what the server has logged since its last start, and how it has ended.
    ///
    /// `binary` is what it was started from; nil stands for the launcher itself.
    package func account(of binary: String?) -> String {
        let name = binary ?? "it"
        let words = MergedLog.reason(of: self)
        guard ServerProcess(self).pid == nil else { return "\(name) runs: \(words)" }
        let ending = ending.map { " \($0.text)" } ?? ""
        return "\(name) ended\(ending): \(words)"
    }

    /// The ending as text: "was killed by signal 9 (Killed)", or "has ended with exit status 1: "
    /// and the last log line.
    package var endingText: String {
        switch ending {
        case .killed(let signal)?: "was killed \(ProcessEnding.killed(signal: signal).text)"
        case .exited(let status)?:
            "has ended with exit status \(status): \(MergedLog.reason(of: self))"
        case nil: "has ended: \(MergedLog.reason(of: self))"
        }
    }

    /// Whether a signal has paused the process; then the server does not answer, and its state is
    /// unknown.
    package var isPaused: Bool {
        ServerProcess(self).pid.flatMap { site.usage(of: self, $0) }?.isPaused ?? false
    }

    /// How the server's last process has ended; nil if this process did not start it.
    private var ending: ProcessEnding? {
        let bytes = (try? AtomicFile.read(pidPath, in: POSIXFileSystem())) ?? nil
        let digits = (bytes ?? []).prefix { $0 >= 48 && $0 <= 57 }
        guard let pid = pid_t(String(decoding: digits, as: UTF8.self)) else { return nil }
        // The lock of a running server is released a moment before the system reports how it has
        // ended.
        for _ in 0..<10 {
            ProcessEnding.reap()
            if let ending = ProcessEnding.of(pid) { return ending }
            if kill(pid, 0) != 0 { return nil }
            MonotonicClock.sleep(milliseconds: 5)
        }
        return nil
    }

    /// The file with the position in the log where the last start begins.
    private var logMarkPath: String { path + "/started.log" }

    /// Saves the present end of the log, before a start.
    package func markLog() throws(StorageError) {
        let size = try fileSystem.exists(logPath) ? fileSystem.size(of: logPath) : 0
        try LauncherFile.write("\(size)\n", to: logMarkPath, in: fileSystem)
    }

    /// Returns the position of the last start in a log of this size.
    package func logMark(size: Int64) -> Int64 {
        let bytes = (try? AtomicFile.read(logMarkPath, in: fileSystem)) ?? nil
        let digits = (bytes ?? []).prefix { $0 >= 48 && $0 <= 57 }
        let mark = Int64(String(decoding: digits, as: UTF8.self)) ?? 0
        // If the mark is too large, the log was truncated.
        return mark <= size ? mark : 0
    }
}
