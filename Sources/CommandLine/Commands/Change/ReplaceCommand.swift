import ArgumentParser
import Ensembles

/// The subcommand `aviary replace ID…`.
struct ReplaceCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "replace", abstract: "Replace servers, running or not, with new ones.",
        discussion: """
            The new server joins first, then the old one leaves. The new server gets a new id: \
            with the old id and an empty disk it could vote although it has lost acknowledged \
            writes. When the old server has stopped, the new one takes over its client port. A spec \
            file with the old id still works, and means the new server.
            """)

    @Argument(help: "The servers to replace, by id or host.", completion: .serverIDs)
    var servers: [String]

    @Option(name: .long, help: "Start the new server on this host (runtime ssh).")
    var host: String?

    @OptionGroup var options: ChangeOptions

    func validate() throws {
        guard let host else { return }
        if servers.count > 1 { throw ValidationError("--host takes one server") }
        guard !host.isEmpty, !host.hasPrefix("-"), !host.contains(where: \.isWhitespace) else {
            throw ValidationError("--host is a host name or an address, not '\(host)'")
        }
    }

    func run() async throws {
        try await Program.run {
            try servers.refuseSpec(for: "replace")
            try await options.change { desired, folder in
                let ids = try folder.state.servers(named: servers)
                if let host { return try desired.replace(ids[0], onHost: host) }
                for text in try desired.replace(ids) { Program.note(text) }
            }
        }
    }
}
