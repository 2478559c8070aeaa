import Configuration

/// The table of all commands.
///
/// It finds and runs the command of an input line.
enum CommandTable {
    /// The commands in the order of the help text.
    static let commands: [any ShellCommand] = [
        AddAuthCommand(), AddWatchCommand(), CloseCommand(), ConfigCommand(), ConnectCommand(),
        CreateCommand(), DeleteCommand(), DeleteAllCommand(), DelQuotaCommand(),
        QuitCommand(name: "exit"), GetCommand(), GetACLCommand(), GetAllChildrenNumberCommand(),
        GetEphemeralsCommand(), HelpCommand(), HistoryCommand(), ListQuotaCommand(), LsCommand(),
        PrintWatchesCommand(), QuitCommand(name: "quit"), ReconfigCommand(), RedoCommand(),
        RemoveWatchesCommand(), SetCommand(), SetACLCommand(), SetQuotaCommand(), StatCommand(),
        SyncCommand(), VersionCommand(), WhoAmICommand(),
    ]
    /// Deprecated commands.
    ///
    /// They work, but neither the help nor the completion offers them.
    private static let older: [any ShellCommand] = [Ls2Command(), RmrCommand()]

    /// Returns the command with a name.
    static func command(_ name: String) -> (any ShellCommand)? {
        (commands + older).first { $0.name == name }
    }

    /// The usage lines of all commands.
    static var help: String {
        let lines = commands.map { "\t\($0.name) \($0.usage)" }
        return (["aviary cli -server host:port cmd args"] + lines).joined(separator: "\n")
    }

    /// What people type who think of files.
    private static let ofOtherShells = [
        "cat": "get", "dir": "ls", "mkdir": "create", "rm": "delete", "touch": "create",
    ]

    /// Returns the failure for an unknown command, with the nearest one.
    static func unknown(_ name: String) -> CommandFailure {
        let names = commands.map(\.name)
        let longer = names.filter { $0.lowercased().hasPrefix(name.lowercased()) }
        let near =
            ofOtherShells[name] ?? NearestWord.of(name, in: names)
            ?? longer.min { $0.count < $1.count }
        let question = near.map { " Did you mean \($0)?" } ?? ""
        return CommandFailure(
            "Command not found: \(name).\(question) 'help' lists all commands.", exitCode: 127)
    }

    /// Runs the command of a line.
    ///
    /// An empty line does nothing.
    static func run(_ words: [String], in shell: ShellState) async throws(CommandFailure) {
        guard let name = words.first else { return }
        guard let command = command(name) else { throw unknown(name) }
        let arguments = try Arguments(words.dropFirst(), rules: command.options)
        do throws(CommandFailure) {
            try await command.run(arguments, in: shell)
        } catch {
            throw await shell.explained(error)
        }
    }
}
