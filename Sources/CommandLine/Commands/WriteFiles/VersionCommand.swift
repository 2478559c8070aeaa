import ArgumentParser

/// The subcommand `aviary version`; `AviaryCommand` answers it, because only the program knows its commit.
struct VersionCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "version", abstract: "Print the version, as --version does.")
}
