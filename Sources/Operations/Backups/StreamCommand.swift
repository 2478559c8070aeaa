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

/// A command of the user that reads a stream from its standard input.
///
/// It has no part in Ctrl-C: it ends when the stream does.
struct StreamCommand: ~Copyable {
    private let pid: pid_t
    private var input: CInt
    private var ending: ProcessEnding?

    /// Starts a command with the shell; nil if that fails.
    ///
    /// `variables` are added to its environment.
    init?(_ text: String, adding variables: [String]) {
        var ends: [CInt] = [-1, -1]
        guard unsafe pipe(&ends) == 0 else { return nil }
        _ = fcntl(ends[1], F_SETFD, FD_CLOEXEC)
        // A command that stops reading must not stop this program.
        _ = fcntl(ends[1], F_SETFL, O_NONBLOCK)
        let (pid, failure) = LocalProcess.spawn(
            "/bin/sh", ["-c", text], adding: variables, [(ends[0], 0)])
        _ = Platform.close(ends[0])
        guard failure == 0 else {
            _ = Platform.close(ends[1])
            return nil
        }
        self.pid = pid
        input = ends[1]
    }

    deinit { if input >= 0 { _ = Platform.close(input) } }

    /// Writes as many of the bytes as the command takes soon, perhaps none; returns their number, or
    /// nil if it does not read any more.
    func write(_ bytes: ArraySlice<UInt8>) -> Int? {
        let count = Platform.write(input, bytes)
        if count >= 0 { return count }
        guard errno == EAGAIN || errno == EINTR else { return nil }
        var space = pollfd(fd: input, events: Int16(POLLOUT), revents: 0)
        _ = unsafe poll(&space, 1, 250)
        return 0
    }

    /// Returns how the command has ended; nil if it runs.
    mutating func ended() -> ProcessEnding? {
        if let ending { return ending }
        var status: CInt = 0
        guard unsafe waitpid(pid, &status, WNOHANG) == pid else { return nil }
        ending = ProcessEnding(waitStatus: status)
        return ending
    }

    /// Closes its input, and waits for its end; nil if it still runs after `seconds`.
    mutating func finish(seconds: Double) -> ProcessEnding? {
        if input >= 0 { _ = Platform.close(input) }
        input = -1
        return wait(seconds: seconds)
    }

    /// Does the same, and then ends it with signals.
    ///
    /// The next command could write to the same place.
    mutating func end(seconds: Double) -> ProcessEnding? {
        if let ending = finish(seconds: seconds) { return ending }
        for signal in [SIGTERM, SIGKILL] {
            // The command has a process group of its own.
            kill(-pid, signal)
            if let ending = wait(seconds: 10) { return ending }
        }
        return nil
    }

    private mutating func wait(seconds: Double) -> ProcessEnding? {
        let end = MonotonicClock.seconds() + seconds
        while MonotonicClock.seconds() < end {
            if let ending = ended() { return ending }
            MonotonicClock.sleep(milliseconds: 10)
        }
        return ended()
    }
}
