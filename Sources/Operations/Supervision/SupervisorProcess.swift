package import Ensembles
import Messages
import ServerHosts
import SystemCalls

/// The active supervisor of an ensemble on this machine, as its lock names it.
package struct SupervisorProcess {
    package let pid: Int32
    package let isBackground: Bool
    /// Nil for a supervisor of an earlier release.
    private let program: String?

    /// Returns nil if none runs.
    package init?(_ folder: EnsembleFolder) {
        let lines = (FileLock.holder(of: Self.lockPath(folder)) ?? "").split(separator: "\n")
        guard let pid = Int32(lines.first?.prefix(while: \.isNumber) ?? "") else { return nil }
        self.pid = pid
        isBackground = lines[0].hasSuffix("background")
        program = lines.dropFirst().first.map(String.init)
    }

    private static func lockPath(_ folder: EnsembleFolder) -> String {
        "\(folder.path)/\(HostLock.supervisor)"
    }

    /// Returns the path of the output of the supervisor in the background.
    package static func logPath(_ folder: EnsembleFolder) -> String {
        folder.path + "/supervisor.log"
    }

    /// Makes this process the active one; nil if there is another.
    static func lock(_ folder: EnsembleFolder, isBackground: Bool, program: String) throws
        -> FileLock?
    {
        let note = "\(OwnProcess.id)\(isBackground ? " background" : "")\n\(program)\n"
        do { return try FileLock(lockPath(folder), note: note, seconds: 0) } catch {
            throw LauncherError("\(lockPath(folder)): \(error)")
        }
    }

    /// Its program, if that was deleted: then it cannot start a server.
    package var lostProgram: String? {
        let linked = Files.target(ofLink: "/proc/\(pid)/exe")?.replacing(" (deleted)", with: "")
        return (program ?? linked).flatMap { FileStatus($0) == nil ? $0 : nil }
    }

    /// Starts a supervisor in the background, unless one runs that has its program; returns its process id.
    @discardableResult
    package static func start(_ folder: EnsembleFolder, binary: String) throws -> Int32 {
        if Self(folder)?.lostProgram != nil { stop(folder) }
        if let running = Self(folder) { return running.pid }
        let child: Int32
        do throws(SystemError) {
            let log = try Descriptor.open(logPath(folder), [.write, .create, .append], mode: 0o600)
            defer { Descriptor.close(log) }
            child = try Processes.spawn(
                binary, ["supervise", "--background"] + folder.options, [(log, 1), (log, 2)])
        } catch { throw LauncherError("the supervisor could not be started: \(error)") }
        guard let started = awaited(folder, process: child, where: { _ in true }) else {
            throw LauncherError(
                "the supervisor has not started. The reason is in \(logPath(folder))")
        }
        return started.pid
    }

    /// Waits for an active supervisor while `process` lives; a busy machine or a dead host can delay it for minutes.
    static func awaited(_ folder: EnsembleFolder, process: Int32, where isMeant: (Self) -> Bool)
        -> Self?
    {
        for _ in 0..<15_000 {
            ProcessEnding.reap()
            let isAlive = process > 0 && Processes.exists(process)
            if let found = Self(folder), isMeant(found) { return found }
            guard isAlive else { break }
            MonotonicClock.sleep(milliseconds: 20)
        }
        return nil
    }

    /// Ends the supervisor in the background; it is safe at any moment.
    package static func stop(_ folder: EnsembleFolder) {
        guard let found = Self(folder), found.isBackground,
            (try? Signal.kill.send(to: found.pid)) != nil
        else { return }
        for _ in 0..<500 where Self(folder)?.pid == found.pid {
            MonotonicClock.sleep(milliseconds: 10)
        }
    }
}
