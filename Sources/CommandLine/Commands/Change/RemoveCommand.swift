import ArgumentParser
import Ensembles

/// The subcommand `aviary remove ID…`.
struct RemoveCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "remove", abstract: "Remove servers from the running ensemble.",
        discussion: "Their files move to the folder 'removed' of the ensemble.")

    @Argument(help: "The servers, by id or host.", completion: .serverIDs)
    var servers: [String]

    @OptionGroup var options: ChangeOptions

    func run() async throws {
        try await Program.run {
            try servers.refuseSpec(for: "remove")
            let ids = try options.find().state.servers(named: servers)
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
