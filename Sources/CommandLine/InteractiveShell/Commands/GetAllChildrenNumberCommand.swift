import AviaryClient
import AviaryRecords

/// `getAllChildrenNumber`: prints the number of all znodes below a znode.
struct GetAllChildrenNumberCommand: ShellCommand {
    let name = "getAllChildrenNumber"
    let usage = "path"

    func run(_ arguments: Arguments, in shell: ShellState) async throws(CommandFailure) {
        guard let word = arguments.words.first else { throw misuse }
        let path = try Path(typed: word)
        let session = try shell.connected()
        let count = try await asking { () async throws(ZooKeeperError) in
            try await session.getAllChildrenNumber(path)
        }
        shell.console.result("\(count)")
    }
}
