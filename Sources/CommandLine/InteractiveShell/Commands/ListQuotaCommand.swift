import AviaryClient
import AviaryRecords

/// `listquota`: prints the limits of a path and its current usage.
struct ListQuotaCommand: ShellCommand {
    let name = "listquota"
    let usage = "path"

    func run(_ arguments: Arguments, in shell: ShellState) async throws(CommandFailure) {
        guard let word = arguments.words.first else { throw misuse }
        let path = try Path(typed: word)
        let session = try shell.connected()
        let folder = QuotaPlace.folder(of: path)
        let limits = folder.appending(QuotaPlace.limitsName)
        shell.console.message("absolute path is \(limits)")
        do throws(ZooKeeperError) {
            let texts = [
                ("quota", try await session.getData(limits, watch: .none)),
                (
                    "stat",
                    try await session.getData(
                        folder.appending(QuotaPlace.usageName), watch: .none)
                ),
            ]
            for (name, found) in texts {
                shell.console.result("Output \(name) for \(path) \(QuotaText(found.data).text)")
            }
        } catch {
            guard error.code == .noNode else { throw CommandFailure(error) }
            shell.console.message("quota for \(path) does not exist.")
        }
    }
}
