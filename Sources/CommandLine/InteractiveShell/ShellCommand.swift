/// A command of the shell.
protocol ShellCommand: Sendable {
    /// The word that a user types to run the command.
    var name: String { get }
    /// The arguments, as the help shows them after the name.
    var usage: String { get }
    /// The options; those with a help text are explained in the help.
    var options: [OptionRule] { get }
    /// The words that the command takes, for completion; empty if it takes paths or any text.
    var choices: [String] { get }
    /// Whether the command works without a session.
    var isLocal: Bool { get }

    /// The error for missing or wrong arguments.
    var misuse: CommandFailure { get }

    /// Runs the command.
    ///
    /// The options are already checked, the arguments are not.
    func run(_ arguments: Arguments, in shell: ShellState) async throws(CommandFailure)
}

extension ShellCommand {
    var usage: String { "" }
    var options: [OptionRule] { [] }
    var choices: [String] { [] }
    var isLocal: Bool { false }

    /// The usage line, followed by the options that have a help text.
    var help: String {
        let explained = options.filter { !$0.help.isEmpty }
        let line = "\(name) \(usage)"
        guard !explained.isEmpty else { return line }
        let heads = explained.map { " -\($0.name)" + ($0.takesValue ? " <arg>" : "") }
        let width = heads.map(\.count).max() ?? 0
        var text = line
        for (head, option) in zip(heads, explained) {
            let padding = String(repeating: " ", count: width - head.count + 3)
            text += "\n\(head)\(padding)\(option.help)"
        }
        return text + "\n"
    }

    /// The error for missing or wrong arguments.
    var misuse: CommandFailure { CommandFailure("\(name) \(usage)") }
}

/// The failure of a command: a text for stderr, and the exit code if the shell runs one command.
struct CommandFailure: Error, Equatable {
    /// The text to show; empty if the command has already shown everything.
    var message: String
    var exitCode: Int32 = 1

    init(_ message: String, exitCode: Int32 = 1) {
        self.message = message
        self.exitCode = exitCode
    }
}
