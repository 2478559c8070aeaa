import AviaryClient

/// A source of input lines.
protocol LineInput: Sendable {
    /// Whether a user types the lines at a terminal.
    var isTerminal: Bool { get }
    /// Waits for a line, after a prompt if a user types.
    ///
    /// Returns nil at the end of the input, and throws if the input is no script.
    func nextLine(
        prompt: String, history: [String], completing: Completer
    ) async throws(CommandFailure) -> String?
    /// Returns a console that does not write into a line that the user types.
    func console(over console: any Console) -> any Console
}

extension LineInput {
    func console(over console: any Console) -> any Console { console }
}

/// An interactive shell, or a script of commands from a file or a pipe.
struct Conversation {
    let shell: ShellState
    let input: any LineInput

    /// Runs all lines until the input ends, or `quit` or `exit`.
    ///
    /// Returns the exit code of the last command, as zkCli does. A strict shell returns that of the
    /// last command that failed.
    func run() async throws(CommandFailure) -> Int32 {
        if input.isTerminal {
            shell.console.message("Connecting to \(shell.servers)")
            try await shell.connect()
            shell.console.message("Welcome to ZooKeeper!")
            try await greet()
        } else {
            try await Shell.beginSession(of: shell)
        }
        var failed: Int32 = 0
        while !shell.isDone {
            let code: Int32
            do throws(CommandFailure) {
                let completer = Completer(session: shell.session)
                guard
                    let line = try await input.nextLine(
                        prompt: prompt, history: shell.history, completing: completer)
                else { break }
                guard let result = try await run(line) else { continue }
                code = result
            } catch {
                shell.console.message(error.message + " The rest of the input was not run.")
                return error.exitCode
            }
            if !shell.isDone { shell.lastExitCode = code }
            if code != 0 { failed = code }
        }
        return shell.options.isStrict == true ? failed : shell.lastExitCode
    }

    /// Waits up to 1 s for a connection, so that the first prompt can show it.
    private func greet() async throws(CommandFailure) {
        let session = try shell.connected()
        do throws(ZooKeeperError) {
            try await session.waitUntilConnected(patience: .seconds(1), isPersistent: false)
        } catch {
            let cause = error.cause.map { " (\($0))" } ?? ""
            shell.console.message("No server answers yet\(cause). The shell keeps trying.")
        }
    }

    private var prompt: String {
        "[zk: \(shell.servers)(\(shell.sessionState.promptName)) \(shell.lineNumber)] "
    }

    /// Runs a line, and returns its exit code; nil if it has no command.
    private func run(_ line: String) async throws(CommandFailure) -> Int32? {
        let words: [String]
        do throws(QuoteMistake) { words = try commandLineWords(line) } catch {
            // The next lines of a script may be the rest of the quoted data.
            if case .notClosed = error, !input.isTerminal { throw error.failure }
            shell.remember(line)
            shell.console.message(error.failure.message)
            return error.failure.exitCode
        }
        guard !words.isEmpty else { return nil }
        shell.remember(line)
        do throws(CommandFailure) {
            try await CommandTable.run(words, in: shell)
            return 0
        } catch {
            if !error.message.isEmpty { shell.console.message(error.message) }
            return error.exitCode
        }
    }
}
