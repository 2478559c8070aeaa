/// `help`: explains all commands, or one.
struct HelpCommand: ShellCommand {
    let name = "help"
    let usage = "[command]"
    let isLocal = true
    var choices: [String] { CommandTable.commands.map(\.name) }

    func run(_ arguments: Arguments, in shell: ShellState) async throws(CommandFailure) {
        guard let word = arguments.words.first else {
            return shell.console.result(CommandTable.help)
        }
        guard let command = CommandTable.command(word) else {
            throw CommandTable.unknown(word)
        }
        shell.console.result(command.help)
    }
}
