import ArgumentParser
import Ensembles

/// The subcommand `aviary remove ID…`.
struct RemoveCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "remove", abstract: "Remove servers from the running ensemble.",
        discussion: "Their files move to the folder 'removed' of the ensemble.")

    @Argument(help: "The ids of the servers.", completion: .serverIDs)
    var servers: [ServerArgument]

    @OptionGroup var options: ChangeOptions

    func run() async throws {
        try await Program.run {
            let ids = try servers.ids(for: "remove")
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
