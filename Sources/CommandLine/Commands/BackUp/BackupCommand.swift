import ArgumentParser
import Backups
import Ensembles
import Formats
import GuardedCommands
import Messages
import ServerDriver
import Synchronization
import SystemCalls

/// The subcommand `aviary backup DIR [--keep 7d] [--command COMMAND]`.
struct BackupCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup",
        abstract: "Keep a copy of all data and of every change, until Ctrl-C.",
        discussion: """
            The copy is at most a second behind. 'aviary restore DIR' brings any moment of it \
            back. The ensemble has the work of one more observer, and this program needs as much \
            memory as a server. It continues where an earlier run has stopped. --command gives a \
            command the backup as a tar that never ends, for example to store it elsewhere.
            """)

    @Argument(
        help: "The folder of the backup, on another disk than the servers.", completion: .directory)
    var directory: String?

    @Option(
        name: .long,
        help: "How far back every moment can be restored: 12h, 7d. Default: to the beginning.",
        transform: { try KeepTime($0) })
    var keep: KeepTime?

    @Option(
        name: .long,
        help: "A command that reads the backup as its input: 'zstd >$AVIARY_BACKUP_START.tar.zst'."
    )
    var command: String?

    @Option(
        name: .long,
        help:
            "Close the stream after this time, and start the command again with a whole new one: 10m. Default: 5m for rclone and similar programs.",
        transform: { try KeepTime($0) })
    var rotate: KeepTime?

    @Option(
        name: .long, help: "The time between two trial restores: 1h. Default: none are made.",
        transform: { try KeepTime($0) })
    var trial: KeepTime?

    @Flag(name: .long, help: "Copy the present data, check it by a trial restore, and exit.")
    var once = false

    @Option(
        name: .long, parsing: .unconditional,
        help: "With --once: how long to wait for a leader: 2m, or seconds. Default: 60.",
        transform: TimeSpan.seconds)
    var timeout: Double?

    /// The supervisor runs the backup of the spec with this flag.
    @Flag(name: .long, help: .private)
    var ofSpec = false

    @Flag(name: .long, help: "Show how far the backup in DIR is. Exit code 1 if it is behind.")
    var status = false

    @OptionGroup var options: BackupSourceOptions
    @OptionGroup var output: OutputOptions

    func validate() throws {
        if once, status || (keep ?? rotate ?? trial) != nil {
            throw ValidationError("--once takes none of --keep, --rotate, --trial and --status")
        }
        if timeout != nil, !once { throw ValidationError("--timeout needs --once") }
        if rotate != nil, command == nil { throw ValidationError("--rotate needs --command") }
        guard ofSpec || directory != nil || command != nil && !status else {
            throw ValidationError(
                "name the folder of the backup: " + Remedy(.backup, ["DIR"]).command())
        }
    }

    func run() async throws {
        if status { return try Program.run(showStatus) }
        try await Program.run { try await keepCopy() }
    }

    private func showStatus() throws {
        let folder = Files.absolute(directory ?? "")
        guard let status = BackupStatus.awaited(in: folder) else {
            throw LauncherError(
                "\(folder) is no backup. To begin one: \(run: .backup, ShellWord.quoted(folder))")
        }
        let now = WallClock.milliseconds()
        output.show(status.json(at: now), status.text(at: now))
        guard status.runs(at: now), let behind = status.behind(at: now),
            behind <= BackupStatus.behindMax, status.trial?.problem == nil
        else { throw ExitCode(ExitStatus.failed.rawValue) }
    }

    private func keepCopy() async throws {
        let stop = StopSign()
        let second = SecondSignal()
        let ending: [Signal] =
            [.interrupt, .terminate] + (Interruption.isDetached ? [] : [.hangUp])
        let signals = SignalSources.start(ending.map(\.number)) { _ in
            if second.hasCome { OwnProcess.endAtOnce(ExitStatus.interrupted.rawValue) }
            stop.set()
        }
        defer { for signal in signals { signal.cancel() } }
        if ofSpec {
            return try await SpecBackup.run(
                options.ensemble.find(), of: options.source, say: { Program.note($0) },
                until: { await stop.wait($0) })
        }
        var job = BackupJob(of: options.source)
        (job.rotate, job.trial) = (rotate?.milliseconds, trial?.milliseconds)
        (job.isSingle, job.timeout) = (once, timeout ?? job.timeout)
        (job.directory, job.command) = (directory, command)
        if let path = ProcessEnvironment["AVIARY_BACKUP_NOTE"], !once { job.report(to: path) }
        job.keep = keep.map { ($0.text, $0.milliseconds) }
        try await job.run(
            advise: { Program.note($0) }, say: { Program.note("aviary: " ++ $0) },
            until: { await stop.wait($0) })
        guard once, output.json, let done = directory.flatMap(BackupStatus.init(of:)) else {
            return
        }
        output.show(done.json(at: WallClock.milliseconds()), "")
    }

    /// Tells a second Ctrl-C from the first one.
    ///
    /// The command may need long to end, and the user may not want to wait for it. But programs such
    /// as `timeout` send each signal twice.
    private final class SecondSignal: Sendable {
        private let first: Mutex<Double?> = Mutex(nil)

        /// Notes a signal; whether it is a second one.
        var hasCome: Bool {
            let now = MonotonicClock.seconds()
            return first.withLock { first in
                guard let begun = first else {
                    first = now
                    return false
                }
                return now - begun > 1
            }
        }
    }
}
