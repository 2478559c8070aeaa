// How child processes have ended, for messages about servers that do not run.

package import Messages
import ServerProbes
package import Storage
internal import Synchronization
package import SystemCalls

extension ProcessEnding {
    /// The most endings that are remembered; an older one is of a server that runs again.
    private static let countMax = 256
    private static let recent = Mutex<[(pid: Int32, ending: ProcessEnding)]>([])

    /// Collects all children that have ended, and remembers how.
    package static func reap() {
        while let found = try? Processes.collect(-1) {
            recent.withLock { $0 = $0.suffix(countMax - 1) + [found] }
        }
    }

    /// Returns how a child of this process has ended; nil if it is no child, or still runs.
    package static func of(_ pid: Int32) -> ProcessEnding? {
        recent.withLock { $0.last { $0.pid == pid }?.ending }
    }
}

extension ServerFolder {
    /// Returns what the server has logged since its last start, and how it has ended.
    ///
    /// `name` is what the sentence calls the server, such as its binary.
    package func account(of name: String) -> Message {
        let words = MergedLog.reason(of: self)
        guard ServerProcess(self).pid == nil else { return "\(name) runs: \(words)" }
        let ending = ending.map { " \($0.text)" } ?? ""
        return "\(name) ended\(ending): \(words)"
    }

    /// The ending as text: "was killed by signal 9 (Killed)", or "has ended with exit status 1: "
    /// and the last log line.
    package var endingText: Message {
        switch ending {
        case .killed(let signal)?: "was killed \(ProcessEnding.killed(signal: signal).text)"
        case .exited(let status)?:
            "has exited with status \(status): \(MergedLog.reason(of: self))"
        case nil: "has stopped: \(MergedLog.reason(of: self, onlyLastError: true))"
        }
    }

    /// Whether a signal has paused the process; then the server does not answer, and its state is
    /// unknown.
    package var isPaused: Bool {
        ServerProcess(self).pid.flatMap { host.usage(of: self, $0) }?.isPaused ?? false
    }

    /// How the server's last process has ended; nil if this process did not start it.
    private var ending: ProcessEnding? {
        guard let pid = Int32(LauncherFile.firstLine(pidPath)?.prefix(while: \.isNumber) ?? "")
        else { return nil }
        // The lock of a running server is released a moment before the system reports how it has
        // ended.
        for _ in 0..<10 {
            ProcessEnding.reap()
            if let ending = ProcessEnding.of(pid) { return ending }
            if !Processes.exists(pid) { return nil }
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
        let mark = Int64(number(in: logMarkPath) ?? 0)
        // If the mark is too large, the log was truncated.
        return mark <= size ? mark : 0
    }
}
