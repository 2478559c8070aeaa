package import Messages
import SystemCalls

/// The lock that allows one change at a time; the system releases it when its process ends.
///
/// Commands that start or stop servers hold it for a moment. So no command starts a server that another
/// one stops, or deletes files that a change still needs.
package struct ChangeLock: ~Copyable, Sendable {
    /// The command name of step-by-step changes of members, which hold the lock until they end.
    package static let change = "change"
    /// The same for a change that the supervisor has begun.
    package static let repair = "repair"
    /// Seconds to wait for a command that holds the lock for a moment.
    private static let timeoutSeconds = 20.0
    /// Seconds to wait for a change.
    ///
    /// A process that only checks the lock holds it for far less.
    private static let askingSeconds = 0.3

    private let descriptor: CInt

    /// Takes the lock of an existing ensemble for the named command.
    package init(
        _ folder: EnsembleFolder, for subcommand: String = change, file: String = "change.lock"
    ) throws(LauncherError) {
        let path = "\(folder.path)/\(file)"
        let begun = MonotonicClock.seconds()
        while true {
            let descriptor: CInt
            do { descriptor = try Descriptor.open(path, [.readWrite, .create], mode: 0o600) } catch
            {
                if error == .notFound { throw folder.removal }
                if error == .accessDenied {
                    throw LauncherError(
                        "ensemble \(folder.name) belongs to another user. Type the same as that "
                            + "user, or with sudo. To see the user: ls -l \(path)")
                }
                throw LauncherError("\(path): \(error)")
            }
            // Another process can have deleted the folder and created it again.
            if Descriptor.tryLock(descriptor),
                FileStatus(descriptor: descriptor)?.isSameFile(as: FileStatus(path)) == true
            {
                Descriptor.overwrite(descriptor, with: "\(OwnProcess.id) \(subcommand)\n")
                self.descriptor = descriptor
                return
            }
            let owner = Owner(descriptor)
            Descriptor.close(descriptor)
            let isChange = owner.map { $0.subcommand == ChangeLock.change } ?? false
            let limit = isChange ? ChangeLock.askingSeconds : ChangeLock.timeoutSeconds
            guard MonotonicClock.seconds() - begun < limit else {
                throw ChangeLock.refusal(owner, folder, isChange: isChange)
            }
            MonotonicClock.sleep(milliseconds: 20)
        }
    }

    private static func refusal(
        _ owner: Owner?, _ folder: EnsembleFolder, isChange: Bool
    ) -> LauncherError {
        let name = owner.map { "process \($0.pid)" } ?? "another command"
        if owner?.subcommand == repair {
            return LauncherError(
                "the supervisor is replacing a server of \(folder.name). Wait until that is done, or give "
                    ++ "it up: \(run: .apply, "--abandon")")
        }
        guard isChange else {
            let subcommand = owner.map { " 'aviary \($0.subcommand)'" } ?? " a command"
            return LauncherError(
                "\(name) is busy with\(subcommand) of \(folder.name). Wait until that is done, or stop it"
            )
        }
        return LauncherError(
            "\(name) is changing \(folder.name) at this moment. Wait until that is done, or stop it"
                + (owner.map { " (it is safe at any moment: kill \($0.pid))" } ?? ""))
    }

    /// The process that holds the lock and its command, as written in the lock file.
    private struct Owner {
        var pid: Int32
        var subcommand: String

        init?(_ descriptor: CInt) {
            let bytes = (try? Descriptor.read(descriptor, count: 64, at: 0)) ?? []
            let words = String(decoding: bytes, as: UTF8.self)
                .split { $0 == " " || $0 == "\n" }
            guard let pid = words.first.flatMap({ Int32($0) }) else { return nil }
            self.pid = pid
            subcommand = words.count > 1 ? String(words[1]) : ChangeLock.change
        }
    }

    /// Keeps the lock held at least until this call.
    borrowing func isHeldUntilHere() {}

    deinit {
        Descriptor.overwrite(descriptor, with: "")
        // A child that another thread is starting has a copy of the descriptor.
        Descriptor.unlock(descriptor)
        Descriptor.close(descriptor)
    }

    /// Whether a change runs, or a command starts or stops servers.
    static func isHeld(_ folder: EnsembleFolder) -> Bool {
        guard let descriptor = try? Descriptor.open(folder.path + "/change.lock") else {
            return false
        }
        defer { Descriptor.close(descriptor) }
        return !Descriptor.tryLock(descriptor, isShared: true)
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
