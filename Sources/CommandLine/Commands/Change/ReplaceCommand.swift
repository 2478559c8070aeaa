import ArgumentParser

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

    @Argument(help: "The ids of the servers to replace.", completion: .serverIDs)
    var servers: [ServerArgument]

    @OptionGroup var options: ChangeOptions

    func run() async throws {
        try await Program.run {
            let ids = try servers.ids(for: "replace")
            try await options.change { desired, _ in
                for text in try desired.replace(ids) { Program.note(text) }
            }
        }
    }
}
