import ArgumentParser
import AviaryRecords
import Messages

/// The subcommand `aviary log [--data PATH] [--from …] [--to …] [--path ZNODE] [--json]`.
struct LogCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "log",
        abstract: "Show the transaction log of a server; 'logs' has its messages.",
        discussion: """
            The server may run meanwhile. Without --values, only the size of data is shown. The messages \
            of the servers are in 'aviary logs'.
            """)

    @OptionGroup var data: DataOptions
    @OptionGroup var moments: MomentOptions
    @OptionGroup var output: OutputOptions

    @Option(name: .long, help: "Only transactions that concern this znode or one below it.")
    var path: String?

    @Flag(name: .long, help: "Also show the data: as text, and with --json in Base64.")
    var values = false

    func validate() throws {
        if let path { _ = try ClientOptions.path(path) }
    }

    func run() throws {
        try Program.run {
            let parts = try data.parts()
            guard parts.places.contains(where: { !$0.logs.isEmpty }) else {
                throw LauncherError("there is no log here, only a snapshot: \(run: .snapshot)")
            }
            lazy var clients = data.clients(of: parts)
            defer { Program.flush() }
            try parts.readTransactions(
                concerning: path.map { Path($0) }, within: moments.period, note: DataOptions.warn
            ) { transaction in
                let client = clients.connection(of: transaction.header)
                Program.showPart(
                    output.json
                        ? transaction.json(from: client, showsData: values).text
                        : transaction.line(from: client, showsData: values))
            }
        }
    }
}
