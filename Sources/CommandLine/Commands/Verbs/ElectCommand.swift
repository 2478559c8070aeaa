import ArgumentParser
import AviaryRecipes
import Messages

/// The verb `aviary elect NAME -- COMMAND`.
struct ElectCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "elect",
        abstract: "Keep one command running, on one of the hosts where you type this.",
        discussion: """
            If the command ends, or its host is lost, another host starts its own. If there is no \
            other, the same one starts it again, after a pause that grows to 30 seconds. Ctrl-C and \
            SIGTERM end the command and then this program, with exit code 0. The command finds its \
            fencing token in AVIARY_FENCING_TOKEN.
            """)

    @Argument(help: "The name of the election, or a znode that other programs use for it.")
    var name: String

    @Argument(parsing: .postTerminator, help: "The command and its arguments, after --.")
    var command: [String] = []

    @Option(
        name: .long, parsing: .unconditional,
        help: "The library of other programs that take part in the election.")
    var names = ForeignNames.curator

    @OptionGroup var client: ClientOptions

    private static let folder = "/aviary/elections"
    /// A command that runs for so long has started well.
    private static let longRun = Duration.seconds(10)

    func validate() throws {
        _ = try LeasedCommand.path(name, in: ElectCommand.folder)
        guard !command.isEmpty else {
            throw ValidationError(
                "write the command after --, as in: aviary elect \(name) -- ./scheduler")
        }
    }

    func run() async throws {
        var code: Int32 = 0
        try await Program.run { code = try await perform() }
        if code != 0 { throw ExitCode(code) }
    }

    /// Leads again and again until a signal comes; returns the exit code.
    private func perform() async throws -> Int32 {
        let stop = StopSign()
        let leased = LeasedCommand(
            words: command, options: client, stop: stop, relay: SignalRelay(stop))
        // At the start the addresses may be wrong. Later the ensemble comes back.
        do { try await client.connect(client.addresses(), stop).close() } catch {
            guard stop.isSet else { throw error }
        }
        var pause = 1
        while !stop.isSet {
            let begun = ContinuousClock.now
            do {
                let ending = try await lead(leased)
                // This host cannot run the command, and another one should.
                if let code = ending.code, [126, 127].contains(code) { return code }
                if !stop.isSet { note(ending) }
            } catch {
                if stop.isSet { break }
                guard let complaint = LauncherError(forUser: error), complaint.code == .unreachable
                else {
                    throw error
                }
                Program.note("aviary: \(complaint)")
            }
            if ContinuousClock.now - begun > ElectCommand.longRun { pause = 1 }
            _ = await stop.wait(.seconds(pause))
            pause = min(30, pause * 2)
        }
        return 0
    }

    private func lead(_ leased: LeasedCommand) async throws -> LeasedCommand.Ending {
        let path = try LeasedCommand.path(name, in: ElectCommand.folder)
        let (name, names) = (name, names.ofElections)
        return try await leased.run { client in
            let election = LeaderElection(
                client, path, names: names, identity: LeasedCommand.identity)
            do throws(RecipeError) { return try await election.lead() } catch {
                throw LeasedCommand.complaint(error, "this host cannot take part in \(name)")
            }
        }
    }

    private func note(_ ending: LeasedCommand.Ending) {
        if let loss = ending.loss {
            Program.note("aviary: this host no longer leads \(name): \(loss.message)")
        } else if let code = ending.code {
            Program.note(
                "aviary: the command ended with exit code \(code); the next host starts it")
        }
    }
}
