internal import Formats
package import Messages
internal import ServerHosts
internal import Storage
internal import SystemCalls

/// One run of `aviary backup`: prepares the folder, runs the `Backup`, and cleans up.
package struct BackupJob {
    /// The folder of the backup; nil if only `command` keeps it.
    package var directory: String?
    /// How far back every moment can be restored: as the user has written it, and in milliseconds.
    package var keep: (text: String, milliseconds: Int64)?
    /// The command that reads the stream.
    package var command: String?
    private let source: BackupSource

    package init(of source: BackupSource) { self.source = source }

    /// Runs until `isOver`, which waits for some time, returns true.
    ///
    /// `advise` gets the commands that restore from this backup, and `say` what happens later.
    package func run(
        advise: (Message) -> Void, say: @escaping @Sendable (Message) -> Void,
        until isOver: (Duration) async -> Bool
    ) async throws {
        let folder = directory.map(Files.absolute) ?? TemporaryBackup.newFolder()
        var settings = Backup.Settings()
        settings.command = command
        // Without a folder of the user, only the stream keeps anything.
        settings.keep = directory == nil ? 60_000 : keep?.milliseconds
        settings.clients = { [source] in source.clients(of: $0) }
        let files = try BackupFiles(at: folder)
        defer {
            if directory == nil { try? FileTree.remove(folder, in: POSIXFileSystem()) }
        }
        let backup = try await Backup(to: files, settings, say: say) { [source] in
            try await source.find()
        }
        defer {
            if let container = backup.container { source.tidy(container) }
        }
        // Another ensemble may be the current one when the user needs this.
        let target =
            source.managedName.map { ["--ensemble", $0] } ?? ["--into", "EMPTY_DIRECTORY"]
        func restore(_ word: String) -> Remedy {
            Remedy(.restore, [word, "--to", "TIME"] + target)
        }
        if directory != nil {
            source.remember(folder)
            try? BackupOptions.write(
                [
                    ("--keep", keep?.text), ("--command", command),
                    ("--credential", source.credential.map(Files.absolute)),
                ], in: folder)
            advise("To restore a moment: \(restore(ShellWord.quoted(folder)))")
        }
        if command != nil {
            advise(
                "To restore from the stream: unpack it with 'tar -x' in an empty folder, then: "
                    ++ "\(restore("FOLDER"))")
        }
        try await backup.run(until: isOver)
    }
}

/// A backup whose files only matter while the program runs: a command keeps what it needs.
private enum TemporaryBackup {
    /// No user names a backup like this, so no backup of a user is removed.
    private static let prefix = ".aviary-stream-"

    /// Returns a folder that does not exist yet, and removes those of killed programs.
    static func newFolder() -> String {
        let parent = Files.temporaryFolder
        let fileSystem = POSIXFileSystem()
        for name in (try? fileSystem.list(parent)) ?? [] where name.hasPrefix(prefix) {
            // The folder of a running program is locked, and that of another user is not writable.
            let path = parent + "/" + name
            guard isOwn(path) else { continue }
            if (try? BackupFiles(at: path)) != nil { try? FileTree.remove(path, in: fileSystem) }
        }
        return "\(parent)/\(prefix)\(String(UInt64.random(in: .min ... .max), radix: 36))"
    }

    /// Whether this is a folder of this user.
    ///
    /// Another user could put links into theirs while it is removed.
    private static func isOwn(_ path: String) -> Bool {
        let status = FileStatus(path, followingLink: false)
        return status?.kind == .directory && status?.owner == OwnProcess.effectiveUser
    }
}
