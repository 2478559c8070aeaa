import Messages
import ServerHosts
import SystemCalls

/// The lock that allows one change at a time, on this machine and on the ensemble's hosts.
///
/// Commands that start or stop servers hold it for a moment. So no command starts a server that another
/// one stops, or deletes files that a change still needs.
package final class ChangeLock: Sendable {
    package static let fileName = "change.lock"
    /// The command name of step-by-step changes of members, which hold the lock until they end.
    package static let change = "change"
    /// The same for a change that the supervisor has begun.
    package static let repair = "repair"

    private let folder: EnsembleFolder
    private let local: FileLock
    private let hosts: HostLock

    /// Takes the lock of an existing ensemble until `release`, and brings its folder up to date.
    package init(_ folder: EnsembleFolder, for subcommand: String = change, file: String = fileName)
        throws
    {
        // An old folder can name hosts that have left.
        try SharedRecord(folder).synchronize()
        self.folder = folder
        local = try Self.local(file, of: folder, for: subcommand)
        hosts = try HostLock.waiting(file, of: folder, for: subcommand)
        do { try SharedRecord(folder).synchronize() } catch {
            hosts.release()
            throw error
        }
    }

    /// Throws if the lock has expired, for example while this machine slept.
    package func renew() throws {
        guard try !hosts.renew() else { return }
        throw LauncherError(
            "the hosts have not heard this command for too long, so it has lost its lock. To "
                ++ "continue: \(run: .apply)")
    }

    /// Gives the record to the hosts that have come meanwhile, and ends the lock.
    package func release() {
        SharedRecord(folder).synchronizeOrWarn()
        hosts.release()
        local.release()
    }

    /// Runs `body` under the lock; other launchers that need it meanwhile name `subcommand`.
    package static func holding<Result>(
        _ folder: EnsembleFolder, for subcommand: String, file: String = fileName,
        _ body: () throws -> Result
    ) throws -> Result {
        let lock = try ChangeLock(folder, for: subcommand, file: file)
        defer { lock.release() }
        return try body()
    }

    /// Does the same for an ensemble that may not exist yet, and leaves no folder if it still does not.
    package static func beginning<Result>(
        _ folder: EnsembleFolder, for subcommand: String, _ body: () throws -> Result
    ) throws -> Result {
        try folder.store.makeFolder()
        defer {
            if folder.store.isGone {
                try? Files.removeFile("\(folder.path)/\(fileName)")
                try? Files.removeDirectory(folder.path)
            }
        }
        return try holding(folder, for: subcommand, body)
    }

    /// Takes a lock among the commands of this machine; it waits for a short command, but not for a change.
    static func local(_ file: String, of folder: EnsembleFolder, for subcommand: String) throws
        -> FileLock
    {
        let path = "\(folder.path)/\(file)"
        let end = MonotonicClock.seconds() + 20
        while true {
            do {
                let note = "\(OwnProcess.id) \(subcommand)\n"
                if let lock = try FileLock(path, note: note, seconds: 0.3) { return lock }
            } catch {
                if error == .notFound { throw folder.removal }
                guard error == .accessDenied else { throw LauncherError("\(path): \(error)") }
                throw LauncherError(
                    "ensemble \(folder.name) belongs to another user. Type the same as that "
                        + "user, or with sudo. To see the user: ls -l \(path)")
            }
            let words = (FileLock.holder(of: path) ?? "").split(whereSeparator: \.isWhitespace)
            if let pid = words.first, words.count == 1 || words[1] == change {
                throw LauncherError(
                    "process \(pid) is changing \(folder.name) at this moment. Wait until that is done, "
                        + "or stop it (it is safe at any moment: kill \(pid))")
            }
            guard MonotonicClock.seconds() > end else { continue }
            if words.last == repair[...] {
                throw LauncherError(
                    "the supervisor is replacing a server of \(folder.name). Wait until that is done, or give "
                        ++ "it up: \(run: .apply, "--abandon")")
            }
            let who = words.first.map { "process \($0) is busy with 'aviary \(words[1])'" }
            throw LauncherError(
                "\(who ?? "another command has the lock") of \(folder.name). Wait until that is done, or stop it"
            )
        }
    }
}

extension ManagedEnsemble {
    /// Runs `body` while no other process changes the ensemble, or starts or stops its servers.
    ///
    /// Another process may have changed the ensemble since it was found. So `body` gets it as it is now,
    /// and this value becomes the same.
    package mutating func exclusively<Result>(
        for subcommand: String, _ body: (inout ManagedEnsemble) throws -> Result
    ) throws -> Result {
        try ChangeLock.holding(folder, for: subcommand) {
            try refresh()
            return try body(&self)
        }
    }
}
