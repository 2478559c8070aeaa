import ArgumentParser
import Backups
import Ensembles
import Formats
import GuardedCommands
import Messages
import ServerDriver
import ServerHosts
import ServerProbes
import Specs
import Storage
import Synchronization
import SystemCalls

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// The verb `aviary backup DIR [--keep 7d] [--command COMMAND]`.
struct BackupCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup",
        abstract: "Keep a copy of all data and of every change, until Ctrl-C.",
        discussion: """
            The copy is at most a second behind. 'aviary restore DIR' brings any moment of it \
            back. The ensemble has the work of one more observer, and this program needs as much \
            memory as a server. It continues where an earlier run has ended. --command gives a \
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

    @Flag(name: .long, help: "Show how far the backup in DIR is. Exit code 1 if it is behind.")
    var status = false

    @OptionGroup var source: BackupSource
    @OptionGroup var output: OutputOptions

    func validate() throws {
        guard directory != nil || command != nil && !status else {
            throw ValidationError("name the folder of the backup: aviary backup DIR")
        }
    }

    func run() async throws {
        if status { return try Program.run(showStatus) }
        try await Program.run { try await keepCopy() }
    }

    private func showStatus() throws {
        let folder = Program.absolute(directory ?? "")
        guard let status = BackupStatus.awaited(in: folder) else {
            throw LauncherError(
                "\(folder) is no backup. To begin one: aviary backup \(ShellWord.quoted(folder))")
        }
        let now = Int64(MachineProbe.time * 1000)
        output.show(status.json(at: now), status.text(at: now))
        guard status.runs(at: now), let behind = status.behind(at: now),
            behind <= BackupStatus.behindMax
        else { throw ExitCode(ExitStatus.failed.rawValue) }
    }

    private func keepCopy() async throws {
        let stop = StopSign()
        let second = SecondSignal()
        let numbers = Interruption.isDetached ? [SIGINT, SIGTERM] : [SIGINT, SIGTERM, SIGHUP]
        let signals = SignalSources.start(numbers) { _ in
            if second.hasCome { _exit(ExitStatus.interrupted.rawValue) }
            stop.set()
        }
        defer { for signal in signals { signal.cancel() } }
        let folder = directory.map(Program.absolute) ?? PassingBackup.newFolder()
        var settings = Backup.Settings()
        settings.command = command
        settings.keep = keep?.milliseconds
        let source = source
        settings.clients = { source.clients(of: $0) }
        // Without a folder of the user, only the stream keeps anything.
        if directory == nil { settings.keep = 60_000 }
        let files = try BackupFiles(at: folder)
        defer {
            if directory == nil { try? FileTree.remove(folder, in: POSIXFileSystem()) }
        }
        let backup = try await Backup(to: files, settings) { text in
            Program.note("aviary: \(text)")
        } find: {
            try await source.find()
        }
        defer {
            if let container = backup.container { source.tidy(container) }
        }
        if directory != nil {
            source.remember(folder)
            try? BackupOptions.write(
                [
                    ("--keep", keep?.text), ("--command", command),
                    ("--credential", source.credential.map(Program.absolute)),
                ], in: folder)
        }
        explain(folder)
        try await backup.run { await stop.wait($0) }
    }

    private func explain(_ folder: String) {
        // Another ensemble may be the current one when the user needs this.
        let target = source.managedName.map { "--ensemble \($0)" } ?? "--into EMPTY_DIRECTORY"
        if directory != nil {
            let word = ShellWord.quoted(folder)
            Program.note(
                "To restore a moment: aviary restore \(word) --to TIME \(target)")
        }
        if command != nil {
            Program.note(
                "To restore from the stream: unpack it with 'tar -x' in an empty folder, then: "
                    + "aviary restore FOLDER --to TIME \(target)")
        }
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

/// A backup whose files only matter while the program runs: a command keeps what it needs.
private enum PassingBackup {
    /// No user names a backup like this, so no backup of a user is removed.
    private static let prefix = ".aviary-stream-"

    /// Returns a folder that does not exist yet, and removes those of killed programs.
    static func newFolder() -> String {
        let place = unsafe getenv("TMPDIR").map { unsafe String(cString: $0) } ?? "/tmp"
        let fileSystem = POSIXFileSystem()
        for name in (try? fileSystem.list(place)) ?? [] where name.hasPrefix(prefix) {
            // The folder of a running program is locked, and that of another user is not writable.
            let path = place + "/" + name
            guard isOwn(path) else { continue }
            if (try? BackupFiles(at: path)) != nil { try? FileTree.remove(path, in: fileSystem) }
        }
        return "\(place)/\(prefix)\(String(UInt64.random(in: .min ... .max), radix: 36))"
    }

    /// Whether this is a folder of this user.
    ///
    /// Another user could put links into theirs while it is removed.
    private static func isOwn(_ path: String) -> Bool {
        var status = stat()
        return unsafe lstat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFDIR
            && status.st_uid == geteuid()
    }
}
