import ArgumentParser
import Ensembles
import Formats
import Messages
import SystemCalls

/// This program and its terminal.
enum Program {
    /// The command line, beginning with the name of the program.
    ///
    /// On Linux, Swift looks for it beside the environment. It finds nothing after a preloaded library
    /// has set a variable, because that moves the environment.
    static let arguments: [String] = {
        guard CommandLine.arguments.isEmpty else { return CommandLine.arguments }
        guard let descriptor = try? Descriptor.open("/proc/self/cmdline") else { return [] }
        defer { Descriptor.close(descriptor) }
        var bytes: [UInt8] = []
        while let chunk = try? Descriptor.read(descriptor), !chunk.isEmpty { bytes += chunk }
        return bytes.split(separator: 0, omittingEmptySubsequences: false).dropLast()
            .map { String(decoding: $0, as: UTF8.self) }
    }()

    /// The path of the running binary.
    static var path: String { OwnProcess.program ?? arguments.first ?? "aviary" }

    /// The error if /proc is missing, without which aviary cannot work; nil if it is there.
    static var missingKernelFiles: String? {
        #if canImport(Darwin)
            return nil
        #else
            guard !Files.may(.read, "/proc/self/cmdline") else { return nil }
            return
                "/proc is missing, and aviary reads its own arguments there. Mount it first: mount "
                + "-t proc proc /proc"
        #endif
    }

    /// Whether standard output is a terminal.
    static var isTerminal: Bool { Descriptor.isTerminal(Descriptor.standardOutput) }

    /// Whether a person can read messages while the program runs: standard error is a terminal.
    static var isAttended: Bool { Descriptor.isTerminal(Descriptor.standardError) }

    /// Whether to use colours on standard output.
    static var isColoured: Bool {
        // According to no-color.org, the variable counts only if it is not empty.
        isTerminal && (ProcessEnvironment["NO_COLOR"] ?? "").isEmpty
    }

    /// The columns and lines of the terminal; nil if standard output is not a terminal.
    static var size: (width: Int, height: Int)? {
        Descriptor.size(ofTerminal: Descriptor.standardOutput)
    }

    /// Prints a result on standard output.
    static func show(_ text: String) {
        showPart(text)
        flush()
    }

    /// Prints a result, and returns even if no other program reads it any more.
    ///
    /// For commands that are not done yet.
    static func showAndGoOn(_ text: String) {
        showPart(text)
        _ = isRead()
    }

    /// Prints one of many lines of a result; `flush` must follow.
    static func showPart(_ text: String) {
        ReadingLine.hide()
        print(plain(text))
    }

    /// Returns text for standard output in which no part can give the terminal an order.
    static func plain(_ text: String) -> String {
        text.utf8.contains(0x1b) && isColoured ? PlainText.coloured(text) : PlainText.lines(text)
    }

    /// Flushes standard output.
    ///
    /// The program ends if no other program reads its output any more, as with `aviary logs -f |
    /// head`.
    static func flush() {
        if !isRead() { OwnProcess.endAtOnce(128 + Signal.brokenPipe.number) }
    }

    /// Flushes standard output; returns false if the terminal, or the reader of the pipe, is gone.
    static func isRead() -> Bool {
        OwnProcess.flushOutput()
        return !Descriptor.isBroken(Descriptor.standardOutput)
    }

    /// Ignores SIGPIPE: from now on a write to a closed pipe is an ordinary error.
    static func ignoreBrokenPipes() { Signal.brokenPipe.ignore() }

    /// Prints progress and other text that is not the result, on standard error.
    static func note(_ line: String) {
        ReadingLine.hide()
        noteWithoutNewline(wrapped(PlainText.lines(line), for: Descriptor.standardError) + "\n")
    }

    static func note(_ message: Message) { note(text(message)) }

    /// Returns a message with its remedies as commands that the user can type.
    static func text(_ message: Message) -> String { CommandHints.text(message) }

    static func noteWithoutNewline(_ text: String) {
        try? Descriptor.write(Array(text.utf8), to: Descriptor.standardError)
    }

    /// Runs a command, and turns its errors into messages and exit codes.
    static func run(
        saying say: (Message) -> Void = { note("aviary: " ++ $0) }, _ subcommand: () throws -> Void
    ) throws {
        defer { for text in StateStore.takeWarnings() { note("warning: " + text) } }
        defer { ReadingLine.hide() }
        do {
            try subcommand()
        } catch {
            guard let complaint = LauncherError(forUser: error) else { throw error }
            OwnProcess.flushOutput()
            say(complaint.message)
            throw ExitCode(ExitStatus(complaint.code).rawValue)
        }
    }

    /// Returns prose that a terminal breaks between words; pipes and files get it unchanged.
    static func wrapped(_ text: String, for descriptor: CInt = Descriptor.standardOutput) -> String
    {
        Descriptor.size(ofTerminal: descriptor).map { SoftWrap.text(text, width: $0.width) } ?? text
    }
}
