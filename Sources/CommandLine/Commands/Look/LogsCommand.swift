import ArgumentParser
import Messages
import ServerHosts

/// The subcommand `aviary logs [-f] [ID…]`.
struct LogsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "logs",
        abstract: "Show the log messages of all servers together, ordered by time.")

    @OptionGroup var ensemble: EnsembleOptions
    @OptionGroup var output: OutputOptions

    @Flag(name: [.customShort("f"), .long], help: "Show new lines as they come, until Ctrl-C.")
    var follow = false

    @Option(
        name: [.customShort("n"), .customLong("tail")], parsing: .unconditional,
        help: "Show only this many last lines, counted over all servers.")
    var count: Int?

    @Argument(
        help: "The servers by id or host (default: all), and the ensemble, as with --ensemble.",
        completion: .serverIDs)
    var words: [String] = []

    private var names: [String] { words.filter { !ensemble.place.home.isServer($0) } }

    func validate() throws {
        if let count, count < 0 {
            throw ValidationError("-n is a number of lines, not \(count)")
        }
        if names.count > 1 {
            throw ValidationError(
                "logs takes server ids and one ensemble, not \(names.joined(separator: " and "))"
            )
        }
    }

    func run() throws {
        try Program.run {
            let found = try ensemble.find(names.first)
            let ids = try found.ids(of: words.filter(ensemble.place.home.isServer))
            let chosen = found.servers.filter { ids.isEmpty || ids.contains($0.server.id) }
            var log = MergedLog(chosen, isColoured: Program.isColoured, fromStart: true)
            if let count {
                let tail = MergedLog.tail(count, of: chosen, isColoured: Program.isColoured)
                log = tail.log
                show(tail.lines)
            }
            let interruption = follow ? Interruption() : nil
            repeat {
                while true {
                    let lines = log.newLines()
                    if lines.isEmpty { break }
                    show(lines)
                }
                Program.flush()
            } while interruption.map { !$0.wait(milliseconds: 50) } ?? false
            let unreachable = found.unreachable(among: chosen.map(\.server.id))
            guard unreachable.isEmpty else {
                throw LauncherError(
                    .unreachable,
                    "some logs could not be read:\n  " + unreachable.joined(separator: "\n  "))
            }
        }
    }

    private func show(_ lines: [LogLine]) {
        for line in lines { Program.showPart(output.json ? line.json.text : line.text) }
    }
}
