import AviaryClient
import AviaryRecords

/// `set`: replaces the data of a znode.
struct SetCommand: ShellCommand {
    let name = "set"
    let usage = "path data [-s] [-v version] [-b]"
    let options: [OptionRule] = [
        .flag("b", "Supply data in base64 format"),
        .flag("s", "Print znode stats additionally"),
        .value("v", "Set with an expected version"),
    ]

    var misuse: CommandFailure { CommandFailure(help) }

    func run(_ arguments: Arguments, in shell: ShellState) async throws(CommandFailure) {
        guard arguments.words.count >= 2 else { throw misuse }
        let path = try Path(typed: arguments.words[0])
        let version = try arguments.version(formerlyAt: 2)
        if arguments.words.count > 2 { explainRest(arguments.words[2], shell.console) }
        var data = Array(arguments.words[1].utf8)
        if arguments.has("b") {
            guard let decoded = Base64.decode(arguments.words[1]) else {
                throw CommandFailure("\(arguments.words[1]) is not base64")
            }
            data = decoded
        }
        let sent = data
        let session = try shell.connected()
        let stat = try await asking { () async throws(ZooKeeperError) in
            try await session.setData(path, data: sent, version: version)
        }
        if arguments.has("s") { shell.console.result(statText(stat)) }
    }

    /// Explains the word after the data: a version, or a part of data without quotes.
    private func explainRest(_ word: String, _ console: any Console) {
        console.message(
            Int32(word) == nil
                ? "'\(word)' is not a part of the data. Put data with spaces into quotes."
                : "'set path data [version]' has been deprecated. "
                    + "Please use 'set [-v version] path data' instead.")
    }
}
