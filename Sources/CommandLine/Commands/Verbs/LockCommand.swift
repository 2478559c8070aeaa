import ArgumentParser
import AviaryClient
import AviaryRecipes
import Messages

/// The verb `aviary lock NAME [--shared] [--wait 10s] -- COMMAND`.
struct LockCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "lock",
        abstract: "Run a command while no other host runs one with the same lock.",
        discussion: """
            The exit code is that of the command. If others have the lock for longer than --wait, it \
            is 75, and the command was not started. If this host loses the lock, for example with its \
            network, the command ends before another host can get the lock, and the exit code is 69. \
            The command finds its fencing token in AVIARY_FENCING_TOKEN.
            """)

    @Argument(help: "The name of the lock, or a znode that other programs use as a lock.")
    var name: String

    @Argument(parsing: .postTerminator, help: "The command and its arguments, after --.")
    var command: [String] = []

    @Flag(name: .long, help: "Share the lock with others that use --shared.")
    var shared = false

    @Option(
        name: .long, parsing: .unconditional,
        help: "How long to wait for the lock: 10s, 5m, 0. Default: for ever.")
    var wait: TimeSpan?

    @Option(
        name: .long, parsing: .unconditional,
        help: "Keep the lock at least this long, so that a host with another clock comes too late.")
    var hold: TimeSpan?

    @Option(
        name: .long, parsing: .unconditional,
        help: "The library of other programs that must respect this lock.")
    var names = ForeignNames.curator

    @Flag(name: .long, help: "Say nothing if others have the lock, for cron.")
    var quiet = false

    @OptionGroup var client: ClientOptions

    private static let folder = "/aviary/locks"

    func validate() throws {
        _ = try LeasedCommand.path(name, in: LockCommand.folder)
        guard !command.isEmpty else {
            throw ValidationError("write the command after --, as in: aviary lock \(name) -- make")
        }
    }

    func run() async throws {
        var code: Int32 = 0
        try await Program.run { code = try await perform() }
        if code != 0 { throw ExitCode(code) }
    }

    private func perform() async throws -> Int32 {
        let begun = ContinuousClock.now
        let stop = StopSign()
        let leased = LeasedCommand(
            words: command, options: client, stop: stop, relay: SignalRelay(stop))
        let path = try LeasedCommand.path(name, in: LockCommand.folder)
        let (mode, wait) = (shared ? LockMode.shared : .exclusive, wait)
        let (name, isQuiet, names) = (name, quiet, names.ofLocks)
        let ending = try await leased.run { client in
            let lock = DistributedLock(
                client, path, names: names, identity: LeasedCommand.identity)
            do throws(RecipeError) {
                let left = wait.map { max(.zero, $0.duration - (ContinuousClock.now - begun)) }
                return try await lock.acquire(mode, within: left)
            } catch {
                guard error.code == .timedOut else {
                    throw LeasedCommand.complaint(error, "the lock \(name) cannot be taken")
                }
                if isQuiet { throw ExitCode(ExitStatus.interrupted.rawValue) }
                let holder = (try? await lock.contenders())?.first { $0.isHolder }?.identity ?? ""
                let who = holder.isEmpty ? "another program" : holder
                throw LauncherError(
                    .interrupted,
                    "\(who) has the lock \(name), so the command was not started")
            }
        } end: { ending in
            guard let hold, ending.loss == nil, ![nil, 126, 127].contains(ending.code) else {
                return
            }
            _ = await stop.wait(hold.duration - (ContinuousClock.now - ending.begun))
        }
        if let loss = ending.loss {
            throw LauncherError(
                .unreachable,
                "the lock \(name) was lost, so the command was ended: \(loss.message)")
        }
        guard let code = ending.code else { throw LeasedCommand.interruption }
        return code
    }
}

extension LeasedCommand {
    static let interruption = LauncherError(
        .interrupted,
        "interrupted, and the command was not started")

    /// Returns what a failed attempt to get a lease means for the user.
    static func complaint(_ error: RecipeError, _ what: String) -> LauncherError {
        switch error.code {
        case .cancelled: interruption
        case .refused(.noAuth):
            LauncherError(
                "the ACL of \(error.path) does not allow this. Name a user who may: --credential "
                    + "FILE")
        default:
            LauncherError(.unreachable, "\(what): \(error.message)")
        }
    }
}
