// Commands of ZooKeeper 3.4 that scripts and guides still use. Each names its replacement.

/// `ls2`: the old name of `ls -s`.
struct Ls2Command: ShellCommand {
    let name = "ls2"
    let usage = "path [watch]"

    func run(_ arguments: Arguments, in shell: ShellState) async throws(CommandFailure) {
        shell.console.message("'ls2' has been deprecated. Please use 'ls [-s] path' instead.")
        let command = LsCommand()
        let words = ["-s"] + (arguments.words.count > 1 ? ["-w"] : []) + arguments.words.prefix(1)
        try await command.run(try Arguments(words, rules: command.options), in: shell)
    }
}

/// `rmr`: the old name of `deleteall`.
struct RmrCommand: ShellCommand {
    let name = "rmr"
    let usage = "path"

    func run(_ arguments: Arguments, in shell: ShellState) async throws(CommandFailure) {
        shell.console.message(
            "The command 'rmr' has been deprecated. Please use 'deleteall' instead.")
        try await DeleteAllCommand().run(arguments, in: shell)
    }
}
