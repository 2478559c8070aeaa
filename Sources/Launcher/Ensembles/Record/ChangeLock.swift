import Messages
import SystemCalls

/// The lock that allows one change at a time, on this machine and on the ensemble's hosts.
///
/// Commands that start or stop servers hold it for a moment. So no command starts a server that another
/// one stops, or deletes files that a change still needs.
package struct ChangeLock: ~Copyable, Sendable {
    /// The command name of step-by-step changes of members, which hold the lock until they end.
    package static let change = "change"
    /// The same for a change that the supervisor has begun.
    package static let repair = "repair"

    private let local: FolderLock
    fileprivate let hosts: HostLock
    /// The folder whose edits the hosts get before the lock ends.
    private let edited: EnsembleFolder?

    /// Takes the lock of an existing ensemble for the named command, and brings its folder up to date.
    package init(
        _ folder: EnsembleFolder, for subcommand: String = change, file: String = "change.lock"
    ) throws {
        // An old folder can name hosts that have left.
        try folder.synchronize()
        let local = try FolderLock(folder, for: subcommand, file: file)
        let hosts = try HostLock.waiting(file, of: folder, for: subcommand)
        try folder.synchronize()
        self.init(local, hosts, edited: folder)
    }

    /// Takes the lock under which the record gets its next generation.
    init(ofRecordIn folder: EnsembleFolder) throws {
        let local = try FolderLock(folder, for: "status", file: "record.lock")
        self.init(
            local, try HostLock.waiting("record.lock", of: folder, for: "status"), edited: nil)
    }

    private init(_ local: consuming FolderLock, _ hosts: HostLock, edited: EnsembleFolder?) {
        self.local = local
        self.hosts = hosts
        self.edited = edited
    }

    /// Keeps the lock held at least until this call.
    borrowing func isHeldUntilHere() {}

    deinit {
        edited?.shareOrWarn()
        hosts.release()
    }
}

/// A change lock with several owners: the code that edits the desired state, and the code that
/// carries it out.
package final class HeldChangeLock: Sendable {
    private let lock: ChangeLock

    /// Takes the lock.
    ///
    /// No other process changes the ensemble's files until it is released.
    package init(_ folder: EnsembleFolder, for name: String = ChangeLock.change) throws {
        lock = try ChangeLock(folder, for: name)
    }

    /// Throws if the lock has expired, for example while this machine slept.
    package func renew() throws {
        guard !lock.hosts.renew() else { return }
        throw LauncherError(
            "the hosts have not heard this command for too long, so it has lost its lock. To "
                ++ "continue: \(run: .apply)")
    }
}

extension EnsembleFolder {
    /// Runs `body` while no other process changes the ensemble, or starts or stops its servers.
    ///
    /// Other launchers that need the lock meanwhile name `command` in their message.
    package func exclusively<Result>(
        for subcommand: String, _ body: () throws -> Result
    ) throws -> Result {
        let lock = try ChangeLock(self, for: subcommand)
        let result = try body()
        lock.isHeldUntilHere()
        return result
    }

    /// Does the same for an ensemble that may not exist yet; deletes its folder if it still does
    /// not exist afterwards.
    package func exclusivelyBeginning<Result>(
        for subcommand: String, _ body: () throws -> Result
    ) throws -> Result {
        try makeDirectory()
        defer {
            if isGone {
                try? Files.removeFile(path + "/change.lock")
                try? Files.removeDirectory(path)
            }
        }
        return try exclusively(for: subcommand, body)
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
        let folder = folder
        return try folder.exclusively(for: subcommand) {
            _ = refresh()
            return try body(&self)
        }
    }
}
