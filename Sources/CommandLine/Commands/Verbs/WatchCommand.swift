import ArgumentParser
import AviaryClient
import AviaryRecords

/// The verb `aviary watch PATH [--tree] -- COMMAND`.
struct WatchCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "watch",
        abstract: "Run a command each time a znode changes, with the data on its standard input.",
        discussion: """
            The command finds the znode in AVIARY_PATH, what has happened (created, changed or \
            deleted) in AVIARY_EVENT, and the servers in ZOOKEEPER_CONNECT. Commands run one after the \
            other. If a znode changes several times while one runs, the next one gets the newest data. \
            A deletion runs the command too, with empty input. Ctrl-C ends the watch.
            """)

    @Argument(help: "The znode, such as /app/config. It need not exist yet.")
    var path: String

    @Argument(parsing: .postTerminator, help: "The command and its arguments, after --.")
    var command: [String] = []

    @Flag(name: .long, help: "Also watch all znodes below it.")
    var tree = false

    @Flag(name: .long, help: "Also run the command at the start, for each znode that exists.")
    var now = false

    @Flag(name: .long, help: "End after the first run, with the exit code of the command.")
    var once = false

    @OptionGroup var client: ClientOptions

    func validate() throws {
        _ = try ClientOptions.path(path)
        guard !command.isEmpty else {
            throw ValidationError("write the command after --, as in: aviary watch \(path) -- cat")
        }
    }

    func run() async throws {
        var last: Int32 = 0
        try await Program.run {
            let (stop, inbox) = (StopSign(), ChangeInbox())
            last = try await follow(inbox, stop, SignalRelay(stop))
        }
        if last != 0 { throw ExitCode(last) }
    }

    /// Runs the command for each change; returns the exit code of the watch.
    private func follow(
        _ inbox: ChangeInbox, _ stop: StopSign, _ relay: SignalRelay
    ) async throws -> Int32 {
        var last: Int32 = 0
        var watch = ZnodeWatch(Path(path), isRecursive: tree, client, inbox, stop)
        try await watch.run(includesPresent: now) {
            Program.note("watching \(path)")
        } _: { news in
            let input = try InputFile(news.data)
            let variables =
                try client.variables + [
                    "AVIARY_PATH=\(news.path)", "AVIARY_EVENT=\(news.change.rawValue)",
                ]
            let group = try GuardedGroup(endsAll: false)
            let code = await relay.run(
                command, in: group, adding: variables, input: input.descriptor)
            await group.finish()
            guard let code else { return false }
            if code != 0, !once { Program.note("the command ended with exit code \(code)") }
            // A program that is missing will not appear before the next change.
            let isHopeless = code == 126 || code == 127
            if once || isHopeless { last = code }
            // The Ctrl-C that has ended the command was meant for the watch, too.
            return !once && !isHopeless && !stop.isSet && code != 128 + 2
        }
        return last
    }
}

extension ClientOptions {
    /// The environment variables by which a command finds the servers.
    var variables: [String] {
        get throws { ConnectVariables.all(try addresses().description) }
    }
}
