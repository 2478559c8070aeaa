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

    package init(folder: String?, at time: Int64) {
        (self.folder, self.time, begun) = (folder, time, time)
    }

    /// Milliseconds by which the backup is behind; nil if it has nothing.
    package var lag: Int64? { complete.map { max(0, time - $0) } }

    /// The content of the file.
    package var stored: JSONValue {
        .fields([
            "folder": JSONValue(folder), "begunMs": .number(begun),
            "completeMs": JSONValue(complete.map { Int($0) }), "problem": JSONValue(problem),
            "trial": trial?.json ?? .null,
        ])
    }

    var json: JSONValue {
        stored.setting("running", .bool(pid != nil)).setting("pid", JSONValue(pid.map { Int($0) }))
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
        let place = folder.map { "in \($0)" } ?? "by command"
        let reach = lag.map { "is \(BackupReport.duration($0)) behind" } ?? "has nothing yet"
        return "backup \(place) \(pid == nil ? "does not run, and " : "")\(reach)"
            + (problem.map { ": \($0)" } ?? "")
    }

    var text: String { "The \(summary)." + (trial.map { "\n" + $0.text(at: time) } ?? "") }

    fileprivate static func duration(_ milliseconds: Int64) -> String {
        let seconds = max(0, milliseconds) / 1000
        if seconds < 120 { return "\(seconds) s" }
        return seconds < 7200 ? "\(seconds / 60) min" : "\(seconds / 3600) h"
    }
}

extension EnsembleFolder {
    package var backupReportPath: String { path + "/backup.json" }
    package var backupLockPath: String { path + "/backup.lock" }
    package var backupLogPath: String { path + "/backup.log" }

    /// The process that runs the backup of the spec; nil if there is none.
    package var backupProcess: Int32? {
        guard let lock = try? Descriptor.open(backupLockPath) else { return nil }
        defer { Descriptor.close(lock) }
        guard Descriptor.tryLock(lock, isShared: true) else {
            return LauncherFile.firstLine(backupLockPath).flatMap { Int32($0) }
        }
        Descriptor.unlock(lock)
        return nil
    }

    /// The state of the backup; nil if the spec has none.
    package var backupReport: BackupReport? {
        guard let backup = (try? load())?.backup else { return nil }
        var report = BackupReport(folder: backup.folder, at: WallClock.milliseconds())
        report.pid = backupProcess
        // What another folder has says nothing about this one.
        guard let json = LauncherFile.firstLine(backupReportPath).flatMap(JSONValue.init(parsing:)),
            json["folder"]?.string == backup.folder
        else { return report }
        func time(_ key: String) -> Int64? { json[key]?.integer.map { Int64(max(0, $0)) } }
        (report.begun, report.complete) = (time("begunMs") ?? report.time, time("completeMs"))
        (report.problem, report.trial) = (json["problem"]?.string, TrialResult(json["trial"]))
        return report
    }

    /// Ends the servers' metrics of a backup that the spec no longer has.
    ///
    /// If a host cannot be reached, the next call tries again.
    package func forgetRemovedBackup() {
        guard FileStatus(backupReportPath) != nil, let spec = try? load(), spec.backup == nil else {
            return
        }
        let left = ServerFolder.all(of: spec, in: path).filter { server in
            let note = server.dataDirectory + "/" + BackupReport.noteName
            return (try? FileTree.removeIfThere(note, of: server.fileSystem)) == nil
        }
        // A backup that still runs can write further notes, and calls this at its end.
        guard left.isEmpty, backupProcess ?? OwnProcess.id == OwnProcess.id else { return }
        try? Files.removeFile(backupReportPath)
    }
}
