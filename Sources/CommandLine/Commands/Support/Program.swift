import ArgumentParser
import Ensembles
import Messages
import ServerProbes
import SystemCalls

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// This program and its terminal.
enum Program {
    /// The command line, beginning with the name of the program.
    ///
    /// On Linux, Swift looks for it beside the environment. It finds nothing after a preloaded library
    /// has set a variable, because that moves the environment.
    static let arguments: [String] = {
        guard CommandLine.arguments.isEmpty else { return CommandLine.arguments }
        let descriptor = Platform.open("/proc/self/cmdline", O_RDONLY | O_CLOEXEC, 0)
        guard descriptor >= 0 else { return [] }
        defer { _ = Platform.close(descriptor) }
        var bytes: [UInt8] = []
        var buffer = [UInt8](repeating: 0, count: 4096)
        while true {
            let count = unsafe read(descriptor, &buffer, buffer.count)
            guard count > 0 else { break }
            bytes += buffer[..<count]
        }
        return bytes.split(separator: 0, omittingEmptySubsequences: false).dropLast()
            .map { String(decoding: $0, as: UTF8.self) }
    }()

    /// The path of the running binary.
    static var path: String {
        #if canImport(Darwin)
            var buffer = [CChar](repeating: 0, count: 4096)
            var size = UInt32(buffer.count)
            guard unsafe _NSGetExecutablePath(&buffer, &size) == 0 else {
                return CommandLine.arguments[0]
            }
            return unsafe String(cString: buffer)
        #else
            var buffer = [CChar](repeating: 0, count: 4096)
            let count = unsafe readlink("/proc/self/exe", &buffer, buffer.count)
            guard count > 0 else { return arguments.first ?? "aviary" }
            let path = String(
                decoding: buffer[..<count].map { UInt8(bitPattern: $0) }, as: UTF8.self)
            // The kernel adds this mark if a newer build has replaced the file.
            let mark = " (deleted)"
            return path.hasSuffix(mark) ? String(path.dropLast(mark.count)) : path
        #endif
    }

    /// The error if /proc is missing, without which aviary cannot work; nil if it is there.
    static var missingKernelFiles: String? {
        #if canImport(Darwin)
            return nil
        #else
            guard unsafe access("/proc/self/cmdline", R_OK) != 0 else { return nil }
            return
                "/proc is missing, and aviary reads its own arguments there. Mount it first: mount "
                + "-t proc proc /proc"
        #endif
    }

    /// Returns an absolute path, which is valid in the working directory of any server.
    static func absolute(_ path: String) -> String {
        path.hasPrefix("/") ? path : EnsembleHome.workingDirectory + "/" + path
    }

    /// Whether this user can execute the file at the path.
    static func isExecutable(_ path: String) -> Bool { unsafe access(path, X_OK) == 0 }

    /// Whether standard output is a terminal.
    static var isTerminal: Bool { isatty(STDOUT_FILENO) == 1 }

    /// Whether a person can read messages while the program runs: standard error is a terminal.
    static var isAttended: Bool { isatty(STDERR_FILENO) == 1 }

    /// Whether to use colours on standard output.
    static var isColoured: Bool {
        // According to no-color.org, the variable counts only if it is not empty.
        let wish = unsafe getenv("NO_COLOR").map { unsafe $0.pointee != 0 } ?? false
        return isTerminal && !wish
    }

    /// The columns and lines of the terminal; nil if standard output is not a terminal.
    static var size: (width: Int, height: Int)? {
        var size = winsize()
        guard unsafe ioctl(STDOUT_FILENO, UInt(TIOCGWINSZ), &size) == 0, size.ws_col > 0 else {
            return nil
        }
        return (Int(size.ws_col), Int(size.ws_row))
    }

    /// Prints a result on standard output.
    static func show(_ text: String) {
        showPart(text)
        flush()
    }

    /// Prints a result, and returns even if no other program reads it any more.
    ///
    /// For verbs that are not done yet.
    static func showAndGoOn(_ text: String) {
        showPart(text)
        _ = isRead()
    }

    /// Prints one of many lines of a result; `flush` must follow.
    static func showPart(_ text: String) {
        ReadingLine.hide()
        print(text)
    }

    /// Flushes standard output.
    ///
    /// The program ends if no other program reads its output any more, as with `aviary logs -f |
    /// head`.
    static func flush() {
        if !isRead() { _exit(128 + SIGPIPE) }
    }

    /// Flushes standard output; returns false if the terminal, or the reader of the pipe, is gone.
    static func isRead() -> Bool {
        fflush(nil)
        var output = pollfd(fd: STDOUT_FILENO, events: 0, revents: 0)
        return unsafe poll(&output, 1, 0) != 1 || output.revents & Int16(POLLERR) == 0
    }

    /// Ignores SIGPIPE: from now on a write to a closed pipe is an ordinary error.
    static func ignoreBrokenPipes() { signal(SIGPIPE, SIG_IGN) }

    /// Prints progress and other text that is not the result, on standard error.
    static func note(_ line: String) {
        ReadingLine.hide()
        noteWithoutNewline(CommandHints.named(line) + "\n")
    }

    static func note(_ message: Message) { note(text(message)) }

    /// Returns a message with its remedies as commands that the user can type.
    static func text(_ message: Message) -> String { CommandHints.named(message.plainText) }

    static func noteWithoutNewline(_ text: String) {
        let bytes = Array(text.utf8)
        _ = unsafe write(STDERR_FILENO, bytes, bytes.count)
    }

    /// Runs a verb, and turns its errors into messages and exit codes.
    static func run(
        saying say: (Message) -> Void = { note("aviary: \($0)") }, _ verb: () throws -> Void
    ) throws {
        defer { ReadingLine.hide() }
        do {
            try verb()
        } catch {
            guard let complaint = LauncherError(forUser: error) else { throw error }
            fflush(nil)
            say(complaint.message)
            throw ExitCode(ExitStatus(complaint.code).rawValue)
        }
    }
}
