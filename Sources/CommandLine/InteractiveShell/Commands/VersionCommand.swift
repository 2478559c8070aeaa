/// `version`: prints the version of ZooKeeper that this program corresponds to, and its own.
struct VersionCommand: ShellCommand {
    let name = "version"
    let isLocal = true

    func run(_ arguments: Arguments, in shell: ShellState) async throws(CommandFailure) {
        guard arguments.words.isEmpty else { throw misuse }
        shell.console.result("ZooKeeper CLI version: \(shell.version)")
    }
}
