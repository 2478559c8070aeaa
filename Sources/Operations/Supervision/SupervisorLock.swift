package import Ensembles
import Messages
import ServerHosts
import SystemCalls

/// The lock that makes one supervisor of an ensemble the active one; the system releases it at its end.
final class SupervisorLock {
    private let descriptor: CInt
    private let path: String

    /// Takes the lock; nil if another supervisor has it.
    init?(_ folder: EnsembleFolder, isBackground: Bool, program: String) {
        let path = folder.supervisorLockPath
        guard let descriptor = try? Descriptor.open(path, [.readWrite, .create], mode: 0o600) else {
            return nil
        }
        guard Descriptor.tryLock(descriptor) else {
            Descriptor.close(descriptor)
            return nil
        }
        Descriptor.overwrite(
            descriptor, with: "\(OwnProcess.id)\(isBackground ? " background" : "")\n\(program)\n")
        (self.descriptor, self.path) = (descriptor, path)
    }

    /// False after the ensemble was removed, even if a new one has its name.
    var isValid: Bool {
        FileStatus(descriptor: descriptor)?.isSameFile(as: FileStatus(path)) ?? false
    }

    deinit {
        Descriptor.unlock(descriptor)
        Descriptor.close(descriptor)
    }
}

extension EnsembleFolder {
    fileprivate var supervisorLockPath: String { "\(path)/\(Self.supervisorLockName)" }
    /// The output of the supervisor in the background.
    package var supervisorLogPath: String { path + "/supervisor.log" }

    /// The process of the active supervisor; nil if none runs.
    package var supervisor: (pid: Int32, isBackground: Bool)? {
        guard let descriptor = try? Descriptor.open(supervisorLockPath) else { return nil }
        defer { Descriptor.close(descriptor) }
        guard !Descriptor.tryLock(descriptor, isShared: true) else { return nil }
        let words = (LauncherFile.firstLine(supervisorLockPath) ?? "").split(separator: " ")
        return words.first.flatMap { Int32($0) }.map { ($0, words.count > 1) }
    }

    /// The program of the active supervisor, if it was deleted: then it cannot start a server.
    ///
    /// A supervisor of an earlier release does not write its path. Linux shows it.
    package var lostProgramOfSupervisor: String? {
        guard let pid = supervisor?.pid else { return nil }
        let lines = ((try? LauncherFile.text(supervisorLockPath)) ?? "").split(separator: "\n")
        let linked = Files.target(ofLink: "/proc/\(pid)/exe")?.replacing(" (deleted)", with: "")
        let program = lines.dropFirst().first.map(String.init) ?? linked
        return program.flatMap { FileStatus($0) == nil ? $0 : nil }
    }

    /// The options by which another process finds this ensemble.
    package var options: [String] {
        let home = path.dropLast(name.count + 1)
        return ["--ensemble", name, "--dir", home.isEmpty ? "/" : String(home)]
    }

    /// Starts a supervisor in the background, unless one runs that has its program; returns its process id.
    @discardableResult
    package func startSupervisor(binary: String) throws -> Int32 {
        if lostProgramOfSupervisor != nil { stopSupervisor() }
        if let supervisor { return supervisor.pid }
        do throws(SystemError) {
            let log = try Descriptor.open(
                supervisorLogPath, [.write, .create, .append], mode: 0o600)
            defer { Descriptor.close(log) }
            _ = try Processes.spawn(
                binary, ["supervise", "--background"] + options, [(log, 1), (log, 2)])
        } catch { throw LauncherError("the supervisor could not be started: \(error)") }
        guard let pid = awaitSupervisor(where: { _ in true }) else {
            throw LauncherError(
                "the supervisor has not started. The reason is in \(supervisorLogPath)")
        }
        return pid
    }

    /// Waits for an active supervisor; the argument of `isMeant` is whether it runs in the background.
    func awaitSupervisor(where isMeant: (Bool) -> Bool) -> Int32? {
        for _ in 0..<1500 {
            if let supervisor, isMeant(supervisor.isBackground) { return supervisor.pid }
            MonotonicClock.sleep(milliseconds: 20)
        }
        return nil
    }

    /// Ends the supervisor in the background; it is safe at any moment.
    package func stopSupervisor() {
        guard let found = supervisor, found.isBackground,
            (try? Signal.kill.send(to: found.pid)) != nil
        else { return }
        for _ in 0..<500 where supervisor?.pid == found.pid {
            MonotonicClock.sleep(milliseconds: 10)
        }
    }
}
