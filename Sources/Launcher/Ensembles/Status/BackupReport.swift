// The state of the backup that a spec asks for. Its process writes it into the ensemble's folder, and
// holds a lock there.

package import Formats
internal import ServerCore
internal import ServerHosts
internal import Specs
internal import Storage
internal import SystemCalls

/// The result of a trial restore.
package struct TrialResult: Equatable, Sendable {
    /// When it ended, in milliseconds since 1970.
    package var time: Int64
    /// The last restored transaction; nil after a failure.
    package var zxid: String?
    /// Whether the files had a digest, and the restored tree had the same.
    package var isDigestEqual = false
    /// Why it failed; nil if it passed.
    package var problem: String?

    package init(time: Int64) { self.time = time }

    package init?(_ json: JSONValue?) {
        guard let json, let time = json["timeMs"]?.integer, time >= 0 else { return nil }
        self.time = Int64(time)
        (zxid, problem) = (json["zxid"]?.string, json["problem"]?.string)
        isDigestEqual = json["digestEqual"] == .bool(true)
    }

    package var json: JSONValue {
        .fields([
            "ok": .bool(problem == nil), "timeMs": .number(time), "zxid": JSONValue(zxid),
            "digestEqual": .bool(isDigestEqual), "problem": JSONValue(problem),
        ])
    }

    /// Returns the result as a sentence.
    package func text(at now: Int64) -> String {
        let age = BackupReport.duration(now - time)
        if let problem { return "The trial restore failed \(age) ago: \(problem)." }
        let proof = isDigestEqual ? "the digests are equal" : "there is no digest to compare"
        guard zxid != nil || isDigestEqual else { return "The trial restore passed \(age) ago." }
        return "The trial restore passed \(age) ago: \(proof) at \(zxid ?? "its end")."
    }
}

/// How far the backup of a spec is.
package struct BackupReport: Equatable, Sendable {
    /// The name of the file from which a server takes its metrics.
    package static let noteName = BackupNote.fileName

    /// Nil if only a command keeps the backup.
    package let folder: String?
    /// When this was read; all times are milliseconds since 1970.
    package let time: Int64
    /// When the backup was first started.
    package var begun: Int64
    /// Up to when the backup, and its command, have everything; nil before the first time.
    package var complete: Int64?
    package var trial: TrialResult?
    /// Why the backup is behind, or has ended.
    package var problem: String?
    /// The process; nil if none runs.
    package var pid: Int32?
    /// The machine that keeps the backup; nil if that is this one.
    package var elsewhere: String?
    package var isRunning = false
    /// Whether the backup's command has failed or reads nothing, and has not worked since.
    package var hasCommandFailed = false
    /// Whether the backup gets the whole tree now, or its command the first stream; both can take long.
    package var isCopying = false
    /// The process that has written the file; nil for one of an earlier release.
    package var writer: Int32?
    /// When it has done that; nil if there is no file.
    package var written: Int64?

    /// The milliseconds between two streams of the command; 0 if it gets one endless stream.
    package var interval: Int64 = 0

    package init(folder: String?, at time: Int64) {
        (self.folder, self.time, begun) = (folder, time, time)
    }

    /// Milliseconds by which the backup is behind; nil if it has nothing.
    package var lag: Int64? { complete.map { max(0, time - $0) } }

    /// The part of the lag that the time between two streams does not explain.
    package var delay: Int64? { lag.map { max(0, $0 - interval) } }

    /// The content of the file.
    package var file: JSONValue {
        stored.setting("commandFailed", .bool(hasCommandFailed))
            .setting("copying", .bool(isCopying))
            .setting("writer", JSONValue(writer.map { Int($0) }))
    }

    private var stored: JSONValue {
        .fields([
            "folder": JSONValue(folder), "begunMs": .number(begun),
            "completeMs": JSONValue(complete.map { Int($0) }), "problem": JSONValue(problem),
            "trial": trial?.json ?? .null,
        ])
    }

    var json: JSONValue {
        stored.setting("running", .bool(isRunning)).setting("pid", JSONValue(pid.map { Int($0) }))
            .setting("elsewhere", JSONValue(elsewhere))
            .setting("behindMs", JSONValue(lag.map { Int($0) }))
    }

    /// The content of the servers' file; a backup that has nothing is behind since its first start.
    package var note: String {
        BackupNote(
            complete: complete ?? begun, tried: trial?.time ?? 0, hasPassed: trial?.problem == nil
        ).text
    }

    /// The place, the lag and the problem, as the rest of a sentence that begins with "the".
    package var summary: String {
        let place =
            (folder.map { "in \($0)" } ?? "by command") + (elsewhere.map { " on \($0)" } ?? "")
        let reach =
            lag.map { "is \(BackupReport.duration($0)) behind" }
            ?? (elsewhere == nil ? "has nothing yet" : "has not reported to a server")
        return "backup \(place) \(isRunning ? "" : "does not run, and ")\(reach)"
            + (problem.map { ": \($0)" } ?? "")
    }

    var text: String { "The \(summary)." + (trial.map { "\n" + $0.text(at: time) } ?? "") }

    fileprivate static func duration(_ milliseconds: Int64) -> String {
        let seconds = max(0, milliseconds) / 1000
        if seconds < 120 { return "\(seconds) s" }
        return seconds < 7200 ? "\(seconds / 60) min" : "\(seconds / 3600) h"
    }

    /// Returns the process that runs the backup of the spec on this machine; nil if there is none.
    package static func process(in folder: EnsembleFolder) -> Int32? {
        FileLock.holder(of: folder.backupLockPath).flatMap { Int32($0.prefix(while: \.isNumber)) }
    }
}

extension ManagedEnsemble {
    /// What a backup has told the servers last, for their metrics.
    private var backupNote: BackupNote? {
        state.serverFolders.compactMap { $0.text(of: "\($0.dataDirectory)/\(BackupNote.fileName)") }
            .compactMap(BackupNote.init).max { $0.complete < $1.complete }
    }

    /// Up to when that backup has all writes.
    package var backupReach: Int64? { backupNote?.complete }

    /// The state of the backup, on whichever machine it is; nil if the spec has none.
    package var backupReport: BackupReport? {
        guard let own = ownBackupReport else { return nil }
        let supervisor = supervisorElsewhere
        let site = state.backupSite.flatMap { own.isRunning || $0.isKept(from: folder) ? nil : $0 }
        guard let machine = site?.host ?? supervisor.map({ "the machine of \($0)" }) else {
            return own
        }
        var report = BackupReport(folder: site?.folder ?? own.folder, at: own.time)
        (report.elsewhere, report.interval) = (machine, own.interval)
        guard let note = backupNote else { return report }
        report.complete = note.complete
        report.isRunning = supervisor != nil || report.delay ?? 0 < 10_000
        if note.tried > 0 { report.trial = TrialResult(time: note.tried) }
        if !note.hasPassed { report.trial?.problem = "its log on \(machine) has the reason" }
        return report
    }

    /// The state of the backup that this machine has, or had.
    package var ownBackupReport: BackupReport? {
        guard let backup = state.spec?.backup else { return nil }
        var report = BackupReport(folder: backup.folder, at: WallClock.milliseconds())
        report.interval = backup.interval ?? 0
        report.pid = BackupReport.process(in: folder)
        report.isRunning = report.pid != nil
        // What another folder has says nothing about this one.
        guard
            let json = LauncherFile.firstLine(folder.backupReportPath).flatMap(
                JSONValue.init(parsing:)),
            json["folder"]?.string == backup.folder
        else { return report }
        func time(_ key: String) -> Int64? { json[key]?.integer.map { Int64(max(0, $0)) } }
        (report.begun, report.complete) = (time("begunMs") ?? report.time, time("completeMs"))
        (report.problem, report.trial) = (json["problem"]?.string, TrialResult(json["trial"]))
        report.hasCommandFailed = json["commandFailed"] == .bool(true)
        report.isCopying = json["copying"] == .bool(true)
        report.writer = json["writer"]?.integer.flatMap { Int32(exactly: $0) }
        report.written = FileChange.nanoseconds(folder.backupReportPath).map { $0 / 1_000_000 }
        return report
    }

    /// Ends the servers' metrics of a backup that the spec no longer has.
    ///
    /// If a host cannot be reached, the next call tries again.
    package func forgetRemovedBackup() {
        guard FileStatus(folder.backupReportPath) != nil, spec.backup == nil else { return }
        let left = state.serverFolders.filter { server in
            let note = server.dataDirectory + "/" + BackupReport.noteName
            return (try? FileTree.removeIfThere(note, of: server.fileSystem)) == nil
        }
        // A backup that still runs can write further notes, and calls this at its end.
        guard left.isEmpty, BackupReport.process(in: folder) ?? OwnProcess.id == OwnProcess.id
        else { return }
        try? Files.removeFile(folder.backupReportPath)
    }
}
