import ArgumentParser

/// The subcommand `aviary spec`.
struct SpecCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "spec",
        abstract: "Print the running ensemble as a spec file.",
        discussion: """
            After 'scale', 'add' or 'replace' the spec file that an ensemble was started from is \
            out of date. 'aviary spec > FILE' writes a new one, without the comments of the old \
            one. The subcommands up, plan and apply read it.
            """)

    @OptionGroup var ensemble: EnsembleOptions
    @OptionGroup var output: OutputOptions

    func run() throws {
        try Program.run {
            let found = try ensemble.find()
            found.noteUnfinishedChange()
            output.show(found.spec.json, String(found.spec.yaml.dropLast()))
        }
    }
}
