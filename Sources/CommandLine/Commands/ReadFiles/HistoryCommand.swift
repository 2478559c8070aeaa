import ArgumentParser
import AviaryRecords

/// The subcommand `aviary history ZNODE [--data PATH] [--from …] [--to …] [--json]`.
struct HistoryCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "history",
        abstract: "Tell when a znode was created, changed and removed, by which client, and why.",
        discussion: """
            It reads the logs of a server, which may run meanwhile. They reach back as far as the \
            server keeps them (autopurge.snapRetainCount). Apache ZooKeeper does not record the \
            addresses of clients.
            """)

    @Argument(help: "The path of the znode.")
    var path: String

    @OptionGroup var data: DataOptions
    @OptionGroup var moments: MomentOptions
    @OptionGroup var output: OutputOptions

    @Flag(name: .long, help: "Also show the data: as text, and with --json in Base64.")
    var values = false

    func validate() throws {
        _ = try ClientOptions.path(path)
    }

    func run() throws {
        try Program.run {
            let parts = try data.parts()
            lazy var clients = data.clients(of: parts)
            defer { Program.flush() }
            let isKnown = try parts.readHistory(
                of: Path(path), within: moments.period, note: DataOptions.warn
            ) { entry in
                switch entry {
                case .event(let event):
                    let client = clients.connection(of: event.header)
                    Program.showPart(
                        output.json
                            ? event.json(from: client, showsData: values).text
                            : event.line(from: client, showsData: values))
                case _ where output.json: break
                case .beforeLogs(let znode):
                    Program.showPart("before these logs: \(znode.line(showsData: values))")
                case .afterGap(let znode):
                    let line = znode?.line(showsData: values) ?? "there is no \(path)"
                    Program.showPart("before the next logs: \(line)")
                }
            }
            guard !isKnown, !output.json else { return }
            let first = parts.places.first?.logs.first.map { " They begin with \($0.zxid)" } ?? ""
            Program.note(
                moments.from == nil && moments.to == nil
                    ? "the logs tell nothing of \(path).\(first)"
                    : "the logs have no change of \(path) in this time.\(first)")
        }
    }
}
