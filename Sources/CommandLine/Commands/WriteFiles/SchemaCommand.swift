import ArgumentParser
import Configuration
import Formats
import Quorum
import Specs

/// The subcommand `aviary schema`.
struct SchemaCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "schema", abstract: "Print the JSON schema of the spec, for editors.")

    @Flag(name: .long, help: "Print the keys of zoo.cfg instead, as JSON.")
    var keys = false

    /// For `make manual`.
    @Flag(name: .long, help: .hidden)
    var failover = false

    func run() {
        if failover { return print(FailoverRule.table) }
        print(keys ? KnownKeys.json.text + "\n" : EnsembleSchema.json, terminator: "")
    }
}
