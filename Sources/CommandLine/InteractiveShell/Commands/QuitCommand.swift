/// `quit` and `exit`: end the session and the shell.
struct QuitCommand: ShellCommand {
    let name: String
    let isLocal = true

    func run(_ arguments: Arguments, in shell: ShellState) async throws(CommandFailure) {
        shell.isDone = true
    }
}
