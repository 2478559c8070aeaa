import AviaryClient
import AviaryRecords

/// `addWatch`: adds a watch that stays until it is removed.
struct AddWatchCommand: ShellCommand {
    let name = "addWatch"
    let usage =
        "[-m mode] path # optional mode is one of [PERSISTENT, PERSISTENT_RECURSIVE] - default is PERSISTENT_RECURSIVE"
    let options: [OptionRule] = [
        .value("m", choices: ["PERSISTENT", "PERSISTENT_RECURSIVE"])
    ]

    func run(_ arguments: Arguments, in shell: ShellState) async throws(CommandFailure) {
        guard arguments.words.count == 1, let word = arguments.words.first else { throw misuse }
        let mode: WatchMode
        switch arguments.value("m")?.uppercased() {
        case nil, "PERSISTENT_RECURSIVE": mode = .recursive
        case "PERSISTENT": mode = .persistent
        case let other?:
            throw CommandFailure(
                "-m takes PERSISTENT or PERSISTENT_RECURSIVE, not \(other)")
        }
        let path = try Path(typed: word)
        let session = try shell.connected()
        try await asking { () async throws(ZooKeeperError) in
            try await session.addWatch(path, mode: mode)
        }
    }
}
