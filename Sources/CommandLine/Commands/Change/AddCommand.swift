import ArgumentParser

/// The subcommand `aviary add [-n N] [--observer]`.
struct AddCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "add", abstract: "Add servers to the running ensemble.",
        discussion: "A new server first copies all data from the leader, then it may vote.")

    @Option(
        name: [.customShort("n"), .customLong("servers")], parsing: .unconditional,
        help: "The number of servers to add.")
    var count = 1

    @Flag(name: .long, help: "Add observers, which do not vote.")
    var observer = false

    @Argument(help: .hidden)
    var spec: String?

    @OptionGroup var options: ChangeOptions

    func validate() throws {
        guard (1...254).contains(count) else {
            throw ValidationError("-n is the number of servers to add, 1 to 254")
        }
    }

    func run() async throws {
        try await Program.run {
            if let spec { throw try SpecFile.refusal(spec, for: "add") }
            try await options.change(action: "add \(count) \(observer)") { desired, _ in
                try desired.add(count, isObserver: observer)
                desired.noteCost()
            }
        }
    }
}
