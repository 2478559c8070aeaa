import AviaryClient
import AviaryJute
import AviaryRecords

/// `ls`: prints the children of a znode, or all znodes below it.
struct LsCommand: ShellCommand {
    let name = "ls"
    let usage = "[-s] [-w] [-R] path"
    let options: [OptionRule] = [.flag("?"), .flag("R"), .flag("s"), .flag("w")]
    private let explanation = """
        usage: ls [options] path
         -?   help
         -R   recurse
         -s   stat
         -w   watch
        """

    func run(_ arguments: Arguments, in shell: ShellState) async throws(CommandFailure) {
        if arguments.has("?") { shell.console.result(explanation) }
        guard let word = arguments.words.first else { throw misuse }
        if arguments.words.count > 1 {
            shell.console.message(
                "'ls path [watch]' has been deprecated. Please use 'ls [-w] path' instead.")
        }
        let path = try Path(typed: word)
        let isWatched = arguments.has("w") || arguments.words.count > 1
        let watch: WatchOption = isWatched ? .session : .none
        let session = try shell.connected()
        if arguments.has("R") {
            if isWatched {
                // zkCli also sets a watch on the znode itself, which reports its deletion.
                _ = try await asking { () async throws(ZooKeeperError) in
                    try await session.exists(path, watch: watch)
                }
            }
            return try await list(below: path, watch: watch, session, shell.console)
        }
        let response = try await asking { () async throws(ZooKeeperError) in
            try await session.getChildren(path, watch: watch)
        }
        let names = response.children.sorted().map(\.description)
        shell.console.result("[\(names.joined(separator: ", "))]")
        if arguments.has("s") { shell.console.result(statText(response.stat)) }
    }

    /// Prints the children of a znode, and then what is below each of them, in the order of zkCli.
    ///
    /// It does not use recursion, because the tree may be too deep for the stack of a thread.
    private func list(
        below root: Path, watch: WatchOption, _ session: any ShellSession, _ console: any Console
    ) async throws(CommandFailure) {
        var pending = [root]
        while let path = pending.popLast() {
            let response: ZnodeChildren
            do throws(ZooKeeperError) {
                response = try await session.getChildren(path, watch: watch)
            } catch {
                // The znode was deleted after the shell read its name.
                if error.code == .noNode, path != root { continue }
                throw CommandFailure(error)
            }
            if path == root { console.result(root.bytes) }
            let children = response.children.sorted().map { path.appending($0) }
            for child in children { console.result(child.bytes) }
            pending.append(contentsOf: children.reversed())
        }
    }
}
