// Runs a command that the user has named in a shell.

internal import ServerHosts
internal import ServerProbes
import SystemCalls

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// Runs commands with `/bin/sh`.
///
/// A command that restarts a server must be able to finish even if this process ends. So it gets a
/// session of its own, receives no Ctrl-C, and writes to a file instead of a pipe whose reader may
/// be gone.
enum ShellCommand {
    private static let outputSizeMax = 1 << 16

    /// Runs a command; the result contains both its outputs in one text.
    ///
    /// After this many seconds, the command is killed together with all that it has started. Until
    /// then `tick` is called. The command keeps `lock` open until it ends, even if this process
    /// ends first. Servers that the command leaves running do not keep the lock.
    static func run(
        _ command: String, _ variables: [String], holding lock: CInt, seconds: Double,
        tick: () -> Void
    ) -> CommandResult {
        var template = Array(
            (temporaryFolder + "/aviary-command-" + String(repeating: "X", count: 6)).utf8CString)
        let file = unsafe mkstemp(&template)
        guard file >= 0 else {
            let failure = Platform.text(of: errno)
            return CommandResult(
                output: "no file for its output in \(temporaryFolder): \(failure)", errors: "",
                code: 127)
        }
        unsafe unlink(template)
        defer { _ = Platform.close(file) }
        let holder = "/bin/sh -c \"$1\" 9>&-; exit $?"
        // `env` replaces variables that are already in the environment of this process.
        let (pid, failure) = LocalProcess.spawn(
            "/usr/bin/env", variables + ["/bin/sh", "-c", holder, "sh", command], adding: [],
            [(file, 1), (file, 2), (lock, 9)])
        guard failure == 0 else {
            return CommandResult(
                output: "/usr/bin/env: \(Platform.text(of: failure))", errors: "", code: 127)
        }
        let end = MonotonicClock.seconds() + seconds
        var code: Int32?
        while code == nil {
            code = ended(pid)
            guard code == nil else { break }
            guard MonotonicClock.seconds() < end else {
                kill(-pid, SIGKILL)
                while ended(pid) == nil { MonotonicClock.sleep(milliseconds: 2) }
                code = CommandResult.tookTooLong
                break
            }
            tick()
            MonotonicClock.sleep(milliseconds: 10)
        }
        return CommandResult(output: text(of: file), errors: "", code: code ?? 127)
    }

    private static var temporaryFolder: String {
        unsafe getenv("TMPDIR").map { unsafe String(cString: $0) } ?? "/tmp"
    }

    /// Returns the exit code; nil while the process runs, 127 if the code is unknown.
    private static func ended(_ pid: pid_t) -> Int32? {
        var status: CInt = 0
        let found = unsafe waitpid(pid, &status, WNOHANG)
        if found == pid { return ProcessEnding(waitStatus: status).code }
        guard found < 0, errno != EINTR else { return nil }
        return ProcessEnding.of(pid)?.code ?? 127
    }

    /// Returns the end of the command's output.
    private static func text(of file: CInt) -> String {
        let size = lseek(file, 0, SEEK_END)
        var buffer = [UInt8](repeating: 0, count: Int(min(max(0, size), off_t(outputSizeMax))))
        let count = unsafe pread(file, &buffer, buffer.count, size - off_t(buffer.count))
        return String(decoding: buffer[..<max(0, count)], as: UTF8.self)
    }
}
