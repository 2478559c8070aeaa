import AviaryClient
import AviaryRecords

/// `config`: prints the committed config of the ensemble, or only the client addresses.
struct ConfigCommand: ShellCommand {
    let name = "config"
    let usage = "[-c] [-w] [-s]"
    let options: [OptionRule] = [.flag("s"), .flag("w"), .flag("c")]

    func run(_ arguments: Arguments, in shell: ShellState) async throws(CommandFailure) {
        let session = try shell.connected()
        let response = try await asking { () async throws(ZooKeeperError) in
            try await session.getConfig(watch: arguments.has("w") ? .session : .none)
        }
        let text = String(decoding: response.data ?? [], as: UTF8.self)
        shell.console.result(arguments.has("c") ? Self.clientLine(text) : text)
        if arguments.has("s") { shell.console.result(statText(response.stat)) }
    }

    /// Returns the version and the client address of each server (the part after `;`) in one line.
    static func clientLine(_ config: String) -> String {
        var version = ""
        var clients: [Substring] = []
        for line in config.split(whereSeparator: \.isNewline) {
            guard let equals = line.firstIndex(of: "=") else { continue }
            let value = line[line.index(after: equals)...]
            if line.hasPrefix("version=") {
                version = String(value)
            } else if line.hasPrefix("server."), let semicolon = value.firstIndex(of: ";") {
                clients.append(value[value.index(after: semicolon)...])
            }
        }
        return "\(version) \(clients.joined(separator: ","))"
    }
}
