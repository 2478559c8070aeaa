// Whether the backup that a spec asks for runs, and whether it can.

import Backups
import Configuration
package import Ensembles
import Formats
package import Messages
import ServerHosts
import ServerProbes
import Specs
import Supervision
import SystemCalls

/// What the doctor knows of the backup of a spec.
struct SpecBackupFacts {
    var report: BackupReport
    /// Why the backup cannot start on this machine.
    var obstacle: Finding?
    /// Whether the servers are stopped, or a change keeps the supervisor from starting the backup.
    var isExcused = false
    var hasSupervisor = true
    /// Whether the spec has `supervise: false`.
    var forbidsSupervisor = false
    var isOnlyAttached = false
    /// The word for the spec in a command.
    var spec = "SPEC"
    let folder: EnsembleFolder
}

extension Doctor {
    /// A backup that has a problem and is further behind stores nothing, in milliseconds.
    private static let backupLagMax: Int64 = 120_000

    /// Judges the backup that the spec asks for; no other backup makes up for it.
    static func examine(backup facts: SpecBackupFacts) -> [Finding] {
        let report = facts.report
        let log: Message =
            report.elsewhere.map { "on \($0), type: \(run: .doctor)" }
            ?? Message("tail \(ShellWord.quoted(facts.folder.backupLogPath))")
        let text = "the \(report.summary)"
        let lag = report.delay ?? report.time - report.begun
        var findings: [Finding] = []
        if let obstacle = facts.obstacle {
            findings.append(obstacle)
        } else if !report.isRunning {
            // A supervisor of another machine may just be starting its backup.
            let isStarting = report.elsewhere != nil && facts.hasSupervisor
            findings.append(
                Finding(
                    "backup-stopped", facts.isExcused || isStarting ? .warning : .error, text,
                    remedy: facts.isExcused || !facts.hasSupervisor ? start(facts) : log))
        } else if lag > BackupStatus.behindMax || report.hasCommandFailed {
            // Without a problem, a backup that is far behind is copying the data.
            let isStuck = lag > backupLagMax && !report.isCopying && !facts.isExcused
            let isFailing =
                report.hasCommandFailed && report.lag ?? lag > BackupStatus.behindMax
            findings.append(
                Finding(
                    "backup-behind", isStuck || isFailing ? .error : .warning, text, remedy: log)
            )
        } else if let problem = report.problem, problem.hasPrefix(RecordCopy.complaint) {
            findings.append(Finding("record-behind", .warning, problem, remedy: log))
        }
        guard let reason = report.trial?.problem else { return findings }
        return findings + [failedTrial(reason, remedy: newFolder(facts.spec))]
    }

    private static func start(_ facts: SpecBackupFacts) -> Message {
        facts.forbidsSupervisor
            ? allowSupervisor(facts.spec)
            : facts.isOnlyAttached
                ? "\(run: .supervise, "--detach", "--ensemble", facts.folder.name)"
                : "\(run: .up, "--detach", "--ensemble", facts.folder.name)"
    }

    private static func allowSupervisor(_ spec: String) -> Message {
        "write 'supervise: true' into the spec, then: \(run: .apply, spec)"
    }

    private static func newFolder(_ spec: String) -> Message {
        "write a new folder for the backup into the spec, then: \(run: .apply, spec)"
    }

    /// Examines the backup of an ensemble's spec; nil if the spec has none.
    ///
    /// It waits some seconds for a backup that is starting.
    static func specBackup(of ensemble: ManagedEnsemble) -> [Finding]? {
        guard var facts = SpecBackupFacts(of: ensemble) else { return nil }
        if facts.report.problem == nil, !facts.report.isRunning || facts.report.delay ?? 0 > 10_000
        {
            facts.wait(for: ensemble) { _, seconds in
                seconds < 5
            } until: {
                !$0.isRunning && $0.problem != nil || $0.isGood
            }
        }
        return examine(backup: facts)
    }

    /// Returns what a command must say about the spec's backup, and why it fails, after it has started the supervisor.
    ///
    /// It waits until the backup works or fails. `begun` is the start of the command. `outdated` is the
    /// process that runs the backup with a former key. `goOn` gets the seconds that it has waited.
    package static func startedBackup(
        of ensemble: ManagedEnsemble, since begun: Int64, outdated: Int32?,
        goOn: (Double) throws -> Void
    ) rethrows -> (notes: [Message], failure: Finding?) {
        guard var facts = SpecBackupFacts(of: ensemble) else { return ([], nil) }
        // The supervisor of this machine is about to take the backup over.
        if SupervisorProcess(facts.folder) != nil, ensemble.supervisorElsewhere == nil,
            let own = ensemble.ownBackupReport
        {
            (facts.report, facts.hasSupervisor) = (own, true)
        }
        // A new process inherits the progress of the last one, and must prove its command itself.
        let isNew = facts.report.started ?? 0 >= begun
        var isLate = false
        if !facts.report.isGood || facts.report.isCopying || facts.report.pid == outdated || isNew {
            let asked = WallClock.milliseconds()
            var patience = BackupPatience(outdated: outdated)
            isLate = try facts.wait(for: ensemble) { report, seconds in
                try goOn(seconds)
                return patience.lasts(report, after: seconds)
            } until: { report in
                // What an earlier process has written says nothing about this one.
                guard outdated == nil || report.pid != outdated, report.written ?? 0 > asked,
                    outdated == nil || report.writer != outdated
                else { return false }
                let since = report.interval > 0 ? report.started ?? asked : asked
                // An upload can take longer than the lag that counts as good.
                return report.isRunning && report.problem == nil && report.complete ?? 0 > since
                    || report.hasCommandFailed
                    || !report.isRunning && report.problem != nil
            }
        }
        var findings = examine(backup: facts)
        if findings.isEmpty, facts.report.complete == nil || isLate, facts.report.elsewhere == nil {
            let status: Message = "\(run: .status, "--ensemble", facts.folder.name)"
            findings = [
                Finding("backup-behind", .warning, "the \(facts.report.summary)", remedy: status)
            ]
        }
        let moves = ensemble.spec.backup?.folder.map { BackupHandover.moves(in: $0, since: begun) }
        // With `supervise: false`, the operator starts the supervisor after this command.
        let isExpected = facts.hasSupervisor || !facts.forbidsSupervisor || facts.obstacle != nil
        // This command has not waited for a backup that is behind without a problem.
        let isWorking = facts.report.isRunning && facts.report.problem == nil
        let failure = findings.first {
            if $0.code == "backup-behind", isLate || isWorking { return isExpected && isLate }
            return isExpected && ($0.severity == .error || facts.report.hasCommandFailed)
        }
        return ((moves ?? []) + findings.filter { $0 != failure }.map(\.warning), failure)
    }

    /// Returns what a command must say about the spec's backup, if it runs the supervisor itself later.
    package static func backupForecast(of ensemble: ManagedEnsemble) -> [Message] {
        guard let facts = SpecBackupFacts(of: ensemble), facts.report.elsewhere == nil else {
            return []
        }
        if let obstacle = facts.obstacle { return [obstacle.warning] }
        return [handover(of: ensemble.spec, ensemble.state)?.announcement].compactMap(\.self)
            + missingCommand(of: ensemble.spec).map(\.warning)
    }

    /// Finds what would keep the backup of a spec from running.
    ///
    /// What would make `up --detach` fail is an error.
    static func checkBackup(of spec: EnsembleSpec, file: String, in home: EnsembleHome) -> [Finding]
    {
        guard spec.backup != nil, let state = try? home.folder(spec.name).state else {
            return backupFolder(of: spec)
        }
        // Another machine has the backup's folder and program.
        guard FileStatus(state.folder.attachedPath) == nil || spec.runtime != .ssh else {
            return []
        }
        var findings = missingCommand(of: spec)
        if var obstacle = backupObstacle(of: spec, state, file: ShellWord.quoted(file)) {
            // The ensemble may not exist yet, and then nothing can be applied.
            if state.spec == nil, let last = obstacle.remedy.remedies.last,
                last.subcommand == .apply
            {
                obstacle.remedy = Message(
                    obstacle.remedy.text { Remedy(.check, $0.arguments).command() })
            }
            findings.append(obstacle)
        } else if let handover = handover(of: spec, state) {
            findings.append(
                Finding(
                    "backup-earlier", .hint, handover.announcement.plainText,
                    remedy: "# to leave it where it is, write another folder into the spec"))
        }
        guard spec.supervise == false, SupervisorProcess(state.folder) == nil else {
            return findings
        }
        return findings + [
            Finding(
                "backup-stopped", .warning,
                "the spec has 'supervise: false', so no backup runs after a start in the background",
                remedy: "# write 'supervise: true' into the spec")
        ]
    }

    /// Returns why the backup of a spec cannot start on this machine.
    fileprivate static func backupObstacle(
        of spec: EnsembleSpec, _ state: EnsembleState, file: String
    ) -> Finding? {
        func refused(_ reason: String, _ remedy: Message) -> Finding {
            Finding("backup-stopped", .error, "the backup cannot run: \(reason)", remedy: remedy)
        }
        if spec.servers.count == 1,
            spec.config.contains(ConfigEntry(key: "standaloneEnabled", value: "true"))
        {
            return refused(
                "no observer can follow a standalone server",
                "remove standaloneEnabled from the spec, then: \(run: .apply, file)")
        }
        guard let path = spec.backup?.folder else { return nil }
        if let finding = backupFolder(of: spec).first { return finding }
        let reason = BackupFiles.obstacle(at: path) ?? handover(of: spec, state)?.refusal
        return reason.map { refused($0, newFolder(file)) }
    }

    private static func handover(of spec: EnsembleSpec, _ state: EnsembleState) -> BackupHandover? {
        // An ensemble of an early release has no identity, and continues any backup.
        guard let path = spec.backup?.folder, state.identity != nil || state.spec == nil else {
            return nil
        }
        return BackupHandover(path, to: state.identities, in: EnsembleHome(state.folder.home))
    }

    /// Returns a finding if the backup's command begins with a program that this shell does not find.
    private static func missingCommand(of spec: EnsembleSpec) -> [Finding] {
        guard let word = spec.backup?.command?.split(whereSeparator: \.isWhitespace).first,
            word.allSatisfy({ $0.isLetter || $0.isNumber || "/._-".contains($0) }),
            Command.run(["sh", "-c", "command -v -- \"$0\"", String(word)]).code != 0
        else { return [] }
        return [
            Finding(
                "backup-stopped", .error,
                "the backup's command stores nothing, because there is no program \(word)",
                remedy: "# install it, or write its whole path into the spec")
        ]
    }
}

extension SpecBackupFacts {
    /// Returns nil if the spec has no backup.
    fileprivate init?(of ensemble: ManagedEnsemble) {
        guard let report = ensemble.backupReport else { return nil }
        self.init(report: report, folder: ensemble.folder)
        spec = ensemble.state.specFile.map(ShellWord.quoted) ?? spec
        isExcused = ensemble.isStopped || ensemble.isChanging
        hasSupervisor = SupervisorProcess(folder) != nil || ensemble.supervisorElsewhere != nil
        forbidsSupervisor = ensemble.spec.supervise == false
        isOnlyAttached = ensemble.isOnlyAttached
        if report.elsewhere == nil, !report.isGood {
            obstacle = Doctor.backupObstacle(of: ensemble.spec, ensemble.state, file: spec)
        }
        // A supervisor of this machine takes the backup over from a machine that is gone.
        if report.elsewhere != nil, report.complete != nil, !report.isRunning {
            hasSupervisor = false
        }
    }

    /// Reads the report again until it is settled, unless nothing is going to start a backup here.
    ///
    /// - Returns: Whether the time has run out; `lasts` gets the seconds since the call.
    @discardableResult
    fileprivate mutating func wait(
        for ensemble: ManagedEnsemble, while lasts: (BackupReport, Double) throws -> Bool,
        until isSettled: (BackupReport) -> Bool
    ) rethrows -> Bool {
        guard obstacle == nil, !isExcused, hasSupervisor, report.elsewhere == nil else {
            return false
        }
        let begun = MonotonicClock.seconds()
        while !isSettled(report) {
            guard try lasts(report, MonotonicClock.seconds() - begun) else { return true }
            MonotonicClock.sleep(milliseconds: 50)
            report = ensemble.ownBackupReport ?? report
        }
        return false
    }
}

extension BackupReport {
    /// When the process has started, in milliseconds since 1970.
    fileprivate var started: Int64? {
        pid.flatMap(ProcessUsage.of).map { WallClock.milliseconds() - Int64($0.ageSeconds * 1000) }
    }

    fileprivate var isGood: Bool {
        isRunning && problem == nil && delay ?? .max <= BackupStatus.behindMax
    }
}

extension Finding {
    /// The finding as a note of a command that succeeds nevertheless.
    package var warning: Message { "warning: \(text). Next: \(remedy)" }
}
