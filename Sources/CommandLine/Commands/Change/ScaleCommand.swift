import ArgumentParser

/// The subcommand `aviary scale N`.
struct ScaleCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "scale", abstract: "Change the number of voting servers.",
        discussion: """
            The newest servers leave first, so clients with a fixed list of the first servers stay \
            connected. If the leader must leave, it hands over to another server first. To choose \
            the servers yourself: 'aviary remove ID'
            """)

    @Argument(help: "The new number of voting servers.")
    var count: Int

    @Argument(help: .hidden)
    var spec: String?

    @OptionGroup var options: ChangeOptions

    func validate() throws {
        guard (1...255).contains(count) else {
            throw ValidationError("the number of voting servers is 1 to 255")
        }
    }

    func run() async throws {
        try await Program.run {
            if let spec { throw try SpecFile.refusal(spec, for: "scale") }
            try await options.change { desired, _ in
                try desired.scale(to: count)
                desired.noteCost(isCountAsked: true)
            }
        }
    }
}
