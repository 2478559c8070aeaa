internal import AviaryJute
internal import DataHistory
package import Ensembles
package import Formats
import ServerHosts
internal import Storage
import SystemCalls

/// How far a backup is, as its folder says.
package struct BackupStatus: Equatable, Sendable {
    /// A backup writes its status more often than this, in milliseconds.
    private static let silenceMax: Int64 = 10_000

    /// The name of the ensemble.
    package var ensemble: String
    /// When this was written, in milliseconds since 1970.
    package var written: Int64
    /// Up to when the backup has everything, in milliseconds since 1970; nil before the first time.
    package var complete: Int64?
    /// The last transaction in the backup.
    package var zxid: String
    /// The first moment that can be restored, in milliseconds since 1970; nil if there is none.
    package var since: Int64?
    /// Why the backup is behind; nil if it is not.
    package var problem: String?
    /// What is wrong with the command that gets the stream; nil if all is well.
    package var command: String?
    /// Whether the observer gets the data of the ensemble now; the file does not have this.
    var isCopying = false
    /// Whether the backup has ended.
    package var isOver = false
    /// Whether it was meant to end: `--once`.
    package var isSingle = false
    /// The last trial restore of this run; nil if there was none.
    package var trial: TrialResult?

    static func path(in folder: String) -> String { folder + "/status.json" }

    init(ensemble: String, written: Int64, zxid: String) {
        self.ensemble = ensemble
        self.written = written
        self.zxid = zxid
    }

    /// Reads the status of a backup; nil if the folder is none.
    package init?(of folder: String) {
        guard let text = try? LauncherFile.text(BackupStatus.path(in: folder)),
            let json = JSONValue(parsing: text),
            let written = json["writtenMs"]?.integer
        else { return nil }
        self.init(
            ensemble: json["ensemble"]?.string ?? "", written: Int64(written),
            zxid: json["zxid"]?.string ?? "0x0")
        complete = json["completeMs"]?.integer.map { Int64($0) }
        since = json["sinceMs"]?.integer.map { Int64($0) }
        problem = json["problem"]?.string
        command = json["command"]?.string
        isOver = json["ended"] == .bool(true)
        isSingle = json["once"] == .bool(true)
        trial = TrialResult(json["trial"])
    }

    /// Reads the status of a backup after a sign that the backup still runs; nil if the folder is none.
    ///
    /// A program that was killed could not write that it has ended. So this waits for the next status,
    /// for ten seconds at most. A running backup writes one several times a second.
    package static func awaited(in folder: String) -> BackupStatus? {
        awaited(
            read: { BackupStatus(of: folder) }, now: { WallClock.milliseconds() },
            pause: { MonotonicClock.sleep(milliseconds: 50) })
    }

    static func awaited(
        read: () -> BackupStatus?, now: () -> Int64, pause: () -> Void
    ) -> BackupStatus? {
        guard let first = read() else { return nil }
        while first.runs(at: now()) {
            // The file may be gone for the moment.
            if let status = read(), status.written != first.written { return status }
            pause()
        }
        return first
    }

    /// Replaces the file without a sync: after a loss of power the next second writes it again.
    func write(in folder: String) {
        let (path, fileSystem) = (BackupStatus.path(in: folder), POSIXFileSystem())
        let text = Array((json.text + "\n").utf8)
        do throws(StorageError) {
            try fileSystem.open(path + ".tmp", .replace).write(text.rawSpan, at: 0)
            try fileSystem.rename(path + ".tmp", to: path)
        } catch {
            // On a full disk the former status stays. It says when it was written.
        }
    }

    /// The content of the file.
    package var json: JSONValue {
        .fields([
            "ensemble": .string(ensemble), "writtenMs": .integer(Int(written)),
            "completeMs": JSONValue(complete.map { Int($0) }), "zxid": .string(zxid),
            "sinceMs": JSONValue(since.map { Int($0) }), "problem": JSONValue(problem),
            "command": JSONValue(command), "ended": .bool(isOver),
        ]).setting("trial", trial?.json).setting("once", isSingle ? .bool(true) : nil)
    }

    /// Whether the backup runs at this time.
    package func runs(at now: Int64) -> Bool {
        !isOver && abs(now - written) < BackupStatus.silenceMax
    }

    /// Milliseconds by which the backup is behind; nil if it has nothing.
    package func behind(at now: Int64) -> Int64? { complete.map { max(0, now - $0) } }

    /// The status for programs.
    package func json(at now: Int64) -> JSONValue {
        json.adding([
            JSONValue.Field("running", .bool(runs(at: now))),
            JSONValue.Field("behindMs", JSONValue(behind(at: now).map { Int($0) })),
        ])
    }

    /// The status for people.
    package func text(at now: Int64) -> String {
        guard let complete, let behind = behind(at: now) else {
            return "The backup of \(ensemble) has nothing yet"
                + (problem.map { ": \($0)" } ?? ". It is not in step with the ensemble.")
        }
        var lines: [String] = []
        if runs(at: now), problem == nil {
            let tenths = behind / 100
            lines.append(
                "The backup of \(ensemble) is \(tenths / 10).\(tenths % 10) s behind, at \(zxid).")
        } else {
            let state = runs(at: now) ? "is behind" : "does not run"
            lines.append(
                "The backup of \(ensemble) \(state). It ends at \(zxid), \(HistoryText.time(complete))."
            )
            if runs(at: now), let problem { lines.append(problem) }
        }
        if runs(at: now), let command { lines.append("Its command: \(command).") }
        if let trial { lines.append(trial.text(at: now)) }
        if let since {
            lines.append("The first moment that can be restored is \(HistoryText.time(since)).")
        }
        return lines.joined(separator: "\n")
    }
}
