import ArgumentParser
import Configuration
import Formats
import Specs

/// The subcommand `aviary schema`.
struct SchemaCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "schema", abstract: "Print the JSON schema of the spec, for editors.")

    @Flag(name: .long, help: "Print the keys of zoo.cfg instead, as JSON.")
    var keys = false

    func run() { print(keys ? KnownKeys.json.text + "\n" : EnsembleSchema.json, terminator: "") }
}
