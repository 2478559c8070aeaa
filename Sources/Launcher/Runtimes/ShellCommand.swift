// Runs a command that the user has named in a shell.

internal import ServerHosts
import SystemCalls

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
        func failure(_ text: String) -> CommandResult {
            CommandResult(output: text, errors: "", code: 127)
        }
        let file: CInt
        do { file = try Files.openUnnamed(Files.temporaryFolder + "/aviary-command-") } catch {
            return failure("no file for its output in \(Files.temporaryFolder): \(error)")
        }
        defer { Descriptor.close(file) }
        let holder = "/bin/sh -c \"$1\" 9>&-; exit $?"
        let pid: Int32
        do {
            // `env` replaces variables that are already in the environment of this process.
            pid = try Processes.spawn(
                "/usr/bin/env", variables + ["/bin/sh", "-c", holder, "sh", command],
                [(file, 1), (file, 2), (lock, 9)])
        } catch { return failure("/usr/bin/env: \(error)") }
        let end = MonotonicClock.seconds() + seconds
        var code = ended(pid)
        while code == nil, MonotonicClock.seconds() < end {
            tick()
            MonotonicClock.sleep(milliseconds: 10)
            code = ended(pid)
        }
        if code == nil {
            try? Signal.kill.send(to: -pid)
            while ended(pid) == nil { MonotonicClock.sleep(milliseconds: 2) }
        }
        let start = max(0, (FileStatus(descriptor: file)?.size ?? 0) - Int64(outputSizeMax))
        let output = (try? Descriptor.read(file, count: outputSizeMax, at: start)) ?? []
        return CommandResult(
            output: String(decoding: output, as: UTF8.self), errors: "",
            code: code ?? CommandResult.tookTooLong)
    }

    /// Returns the exit code; nil while the process runs, 127 if the code is unknown.
    private static func ended(_ pid: Int32) -> Int32? {
        do { return try Processes.collect(pid)?.ending.code } catch {
            return ProcessEnding.of(pid)?.code ?? 127
        }
    }
}
