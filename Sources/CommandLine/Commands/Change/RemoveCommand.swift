import ArgumentParser
import Ensembles

/// The subcommand `aviary remove ID…`.
struct RemoveCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "remove", abstract: "Remove servers from the running ensemble.",
        discussion: """
            Their files move to the folder 'removed' of the ensemble. A server that has left already \
            is no error, and its id never means its successor.
            """)

    @Argument(help: "The servers, by id or host.", completion: .serverIDs)
    var servers: [String]

    @OptionGroup var options: ChangeOptions

    func run() async throws {
        try await Program.run {
            try servers.refuseSpec(for: "remove")
            let state = try options.find().state
            let named = try state.servers(exactly: servers)
            let gone = named.compactMap(state.departure(of:))
            let ids = named.filter { state.departure(of: $0) == nil }
            if try options.isDone(gone, others: ids, state) { return }
            try await options.change(unrecordedLeaving: ids) { desired, folder in
                // Only the committed configuration lists members that aviary did not start.
                let others =
                    desired.unknown(among: ids).isEmpty
                    ? [] : try await ManagedEnsemble(folder).memberIDs()
                try desired.remove(ids, others: others)
                desired.noteCost()
            }
        }
    }
}
