import AviaryClient
import AviaryRecords

/// `removewatches`: removes the session's watches on a path.
struct RemoveWatchesCommand: ShellCommand {
    /// A kind of watch, with its option and the name of the event that reports its removal.
    private struct Kind {
        let option: String
        let selection: WatchKind
        let event: String
    }

    let name = "removewatches"
    let usage = "path [-c|-d|-p|-r|-a] [-l]"
    let options: [OptionRule] = [
        .flag("a", "any watcher type"), .flag("c", "child watcher type"),
        .flag("d", "data watcher type"),
        .flag("l", "remove locally when there is no server connection"),
        .flag("p", "persistent watcher type"), .flag("r", "persistent recursive watcher type"),
    ]

    private static let kinds = [
        Kind(option: "c", selection: .children, event: "ChildWatchRemoved"),
        Kind(option: "d", selection: .data, event: "DataWatchRemoved"),
        Kind(option: "p", selection: .persistent, event: "PersistentWatchRemoved"),
        Kind(option: "r", selection: .recursive, event: "PersistentWatchRemoved"),
    ]

    func run(_ arguments: Arguments, in shell: ShellState) async throws(CommandFailure) {
        guard let word = arguments.words.first else { throw misuse }
        let path = try Path(typed: word)
        let chosen = Self.kinds.first { arguments.has($0.option) }
        let session = try shell.connected()
        if arguments.has("l"), !session.current.state.isConnected {
            return try await asking { () async throws(ZooKeeperError) in
                try await session.removeWatches(path, chosen?.selection ?? .any, alsoOffline: true)
            }
        }
        var isFound = false
        // Each kind has a request of its own, because the answer does not say what was removed.
        for kind in chosen.map({ [$0] }) ?? Self.kinds {
            do throws(ZooKeeperError) {
                try await session.removeWatches(path, kind.selection, alsoOffline: false)
            } catch {
                if error.code == .noWatcher { continue }
                throw CommandFailure(error)
            }
            isFound = true
            if shell.printsWatches { shell.console.message(removalText(kind.event, path)) }
        }
        guard isFound else { throw CommandFailure(ZooKeeperError(.noWatcher, path: path)) }
    }
}
