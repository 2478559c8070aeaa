import Messages
import SystemCalls

/// A lock among the commands of one machine; the system releases it when its process ends.
struct FolderLock: ~Copyable, Sendable {
    /// Seconds to wait for a command that holds the lock for a moment.
    private static let timeoutSeconds = 20.0
    /// Seconds to wait for a change.
    ///
    /// A process that only checks the lock holds it for far less.
    private static let askingSeconds = 0.3

    private let descriptor: CInt

    /// Takes the lock of an existing ensemble for the named command.
    init(
        _ folder: EnsembleFolder, for subcommand: String, file: String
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
            let limit = isChange ? Self.askingSeconds : Self.timeoutSeconds
            guard MonotonicClock.seconds() - begun < limit else {
                throw Self.refusal(owner, folder, isChange: isChange)
            }
            MonotonicClock.sleep(milliseconds: 20)
        }
    }

    private static func refusal(
        _ owner: Owner?, _ folder: EnsembleFolder, isChange: Bool
    ) -> LauncherError {
        let name = owner.map { "process \($0.pid)" } ?? "another command"
        if owner?.subcommand == ChangeLock.repair {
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
