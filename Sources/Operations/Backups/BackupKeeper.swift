package import Ensembles
package import Messages
internal import Specs
internal import SystemCalls

/// Decides when the backup of a spec starts.
struct BackupStarts {
    private static let delays = 1.0...60.0

    private var spec: BackupSpec?
    private var delay = BackupStarts.delays.lowerBound
    private var earliest = -Double.infinity
    private var runningSince: Double?

    /// Returns whether to start the backup now; `now` are seconds.
    mutating func isDue(_ wanted: BackupSpec?, isRunning: Bool, now: Double) -> Bool {
        // Earlier failures say nothing about an edited key, or about a backup that has run for long.
        if wanted != spec || now - (runningSince ?? now) > BackupStarts.delays.upperBound {
            (spec, delay, earliest) = (wanted, BackupStarts.delays.lowerBound, now)
        }
        runningSince = isRunning ? runningSince ?? now : nil
        guard wanted != nil, !isRunning, now >= earliest else { return false }
        earliest = now + delay
        delay = min(delay * 2, BackupStarts.delays.upperBound)
        return true
    }
}

/// Keeps the backup of a spec running, in a process that outlives the supervisor.
///
/// That process (`SpecBackup`) holds a lock, so any number of keepers cause one backup. It ends by itself
/// when its key is changed or removed.
package final class BackupKeeper {
    private static let flag = "--of-spec"
    /// How long the backup may take to end, in seconds.
    private static let timeout = 30.0
    private static let logSizeMax: Int64 = 4 << 20

    private let folder: EnsembleFolder
    private let binary: String
    private var starts = BackupStarts()
    /// The process that this keeper has started, which may not have the lock yet.
    private var child: Int32?
    private var wasRunning = false

    package init(_ folder: EnsembleFolder, binary: String) {
        (self.folder, self.binary) = (folder, binary)
    }

    /// Starts the backup if that is due, and does not wait.
    package func tend(_ ensemble: ManagedEnsemble, tell: (Message) -> Void) {
        let isRunning = !processes().isEmpty
        if wasRunning, !isRunning {
            let reason = ensemble.ownBackupReport?.problem.map { ": \($0)" } ?? ""
            tell("the backup has stopped\(reason)")
        }
        wasRunning = isRunning
        let now = MonotonicClock.seconds()
        guard starts.isDue(ensemble.spec.backup, isRunning: isRunning, now: now) else { return }
        do {
            (child, wasRunning) = (try start(), true)
            tell("started the backup, with its log in \(folder.backupLogPath)")
        } catch { tell("the backup cannot be started: \(String(describing: error))") }
    }

    /// Restarts a backup that runs another program than `binary`, as after an upgrade.
    ///
    /// Only Linux shows the program of a process.
    package func restartIfOutdated(_ ensemble: ManagedEnsemble, tell: (Message) -> Void) {
        guard let pid = BackupReport.process(in: folder),
            let running = FileStatus("/proc/\(pid)/exe"),
            FileStatus(binary)?.isSameFile(as: running) == false
        else { return }
        stop()
        starts = BackupStarts()
        tend(ensemble, tell: tell)
    }

    /// Ends the backup, even if another process started it, and waits for its exit.
    package func stop() {
        var told: Set<Int32> = []
        let end = MonotonicClock.seconds() + BackupKeeper.timeout
        while case let left = processes(), !left.isEmpty, MonotonicClock.seconds() < end + 5 {
            // For a moment, the lock of a new process has the id of a former one.
            for pid in left where ProcessTable.arguments(of: pid).contains(BackupKeeper.flag) {
                if told.insert(pid).inserted { try? Signal.terminate.send(to: pid) }
                if MonotonicClock.seconds() > end { try? Signal.kill.send(to: pid) }
            }
            MonotonicClock.sleep(milliseconds: 20)
        }
        wasRunning = false
    }

    private func processes() -> [Int32] {
        // Other code of this process may have collected the child.
        do {
            if let pid = child, try Processes.collect(pid) != nil { child = nil }
        } catch { child = nil }
        return [child, BackupReport.process(in: folder)].compactMap(\.self)
    }

    private func start() throws -> Int32 {
        let path = folder.backupLogPath
        if FileStatus(path)?.size ?? 0 > BackupKeeper.logSizeMax {
            try? Files.move(path, to: path + ".old")
        }
        let log = try Descriptor.open(path, [.write, .create, .append], mode: 0o600)
        defer { Descriptor.close(log) }
        return try Processes.spawn(
            binary, ["backup", BackupKeeper.flag] + folder.options, [(log, 1), (log, 2)])
    }
}
