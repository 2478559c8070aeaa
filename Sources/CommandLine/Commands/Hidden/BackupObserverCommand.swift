import ArgumentParser
import Backups

/// The subcommand `aviary backup-observer DIR`: the part of a backup that runs beside servers in containers.
struct BackupObserverCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "backup-observer",
        abstract: "Run the observer of a backup for the program that has started this one.",
        shouldDisplay: false)

    @Argument(help: "The folder of the backup.")
    var directory: String

    func run() throws {
        let code = ObserverService.run(directory) { line in
            Program.showPart(line)
            // The end of the input says more than that of the output.
            _ = Program.isRead()
        }
        if code != 0 { throw ExitCode(code) }
    }
}
