/// `redo`: runs an earlier line again.
struct RedoCommand: ShellCommand {
    let name = "redo"
    let usage = "cmdno"
    let isLocal = true

    func run(_ arguments: Arguments, in shell: ShellState) async throws(CommandFailure) {
        guard let word = arguments.words.first else { throw misuse }
        guard let number = Int(word) else {
            throw CommandFailure("\(word) is not a command number. 'history' shows the numbers.")
        }
        // The last line is this `redo` itself, which would repeat itself without end.
        guard number >= shell.historyStart, number < shell.lineNumber - 1 else {
            throw CommandFailure("Command index out of range")
        }
        let line = shell.history[number - shell.historyStart]
        let words: [String]
        do { words = try commandLineWords(line) } catch { throw error.failure }
        guard words.first != name else { throw CommandFailure("No redoing redos") }
        shell.replaceLastLine(by: line)
        try await CommandTable.run(words, in: shell)
    }
}
