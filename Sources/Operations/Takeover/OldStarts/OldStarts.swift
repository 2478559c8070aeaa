// Finds what would start the old server again after a takeover: jobs of cron, start scripts and other
// systemd units. Until the way back, one of them starts Aviary, and the others start nothing.

import Formats
import Messages
internal import Storage
import SystemCalls

/// What can start the old server at a client port of this host, in addition to the program that runs it now.
struct OldStarts {
    /// The path of its zoo.cfg.
    let configuration: String
    let port: Int
    /// The systemd unit that runs it and is replaced itself.
    let unit: String?
    /// The running server, if it can be examined.
    var server: ProcessImage?
    var host = HostSystem()
    /// Whether root types the commands that this type names.
    var isTypedByRoot = OwnProcess.user == 0

    /// What a takeover says about them before it begins.
    struct Survey: Equatable {
        /// What will be changed.
        var notes: [String] = []
        /// What prevents a takeover, each with the words to type.
        var problems: [String] = []
        /// Whether one of the problems is certain, so that the operator cannot accept it.
        var isBlocked = false
        /// Whether something starts Aviary at each boot from then on.
        var hasSuccessor = false
        /// Whether the notes name jobs that may start the server.
        var hasMentions = false
    }

    private var command: StartCommand {
        StartCommand(
            isItsFile: { OldStarts.isSame($0, configuration) },
            script: { path in
                // A unit stands for each of these scripts.
                let isUnit = HostSystem.isInitScript(path) && host.hasSystemd
                return isUnit ? nil : OldStarts.script(path)
            },
            home: { UserAccount(named: $0)?.home })
    }

    private var units: OldUnits { OldUnits(command, except: unit, on: host) }
    private var scripts: OldScripts { OldScripts(command: command, port: port, host: host) }

    private var tables: [(file: JobFile, table: JobTable)] {
        JobFile.all(below: host.root).compactMap { file in
            file.table(port: port).map { (file, $0) }
        }
    }

    /// The tables that aviary may write.
    private var writableTables: [(file: JobFile, table: JobTable)] {
        tables.filter(\.table.isWhole)
    }

    /// Returns the text of a script; nil for other files.
    static func script(_ path: String) -> String? {
        // A pipe would never end.
        guard FileStatus(path)?.kind == .file else { return nil }
        let beginning = try? POSIXFileSystem().open(path, .read).read(at: 0, count: 2)
        // A shell also runs a script without a first line that names it.
        guard beginning == Array("#!".utf8) || path.hasSuffix(".sh") else { return nil }
        return KernelFile.text(path)
    }

    /// Whether two paths lead to the same file; nil if the first one leads nowhere.
    private static func isSame(_ path: String, _ other: String) -> Bool? {
        FileStatus(path)?.isSameFile(as: FileStatus(other))
    }

    /// Returns what a takeover would change, and what it cannot judge or change.
    func survey() -> Survey {
        var survey = Survey()
        for (file, table) in tables {
            for job in table.jobs(command) {
                let place = "line \(job.number) of \(file.title)"
                let line = job.line.drop { $0.isWhitespace }.prefix(200)
                let remedy = "type on that host: \(file.remedy(line: job.number))"
                if job.verdict == .unclear {
                    survey.problems.append(
                        "\(place) may start the old server again, or does more than that: \(line)\n"
                            + OldStarts.question(remedy))
                } else if !table.isWhole {
                    survey.isBlocked = true
                    survey.problems.append(
                        "\(place) starts the old server again, and aviary cannot change a file that is "
                            + "not in UTF-8: \(line)\n"
                            + remedy.prefix(1).uppercased() + remedy.dropFirst())
                } else if file.isWritable {
                    let user = job.user ?? file.user
                    if server?.line(of: user, logging: "") != nil { survey.hasSuccessor = true }
                    survey.notes.append("until the way back, \(place) is out of use: \(line)")
                } else {
                    survey.isBlocked = true
                    survey.problems.append(
                        "\(place) starts the old server again, and only root can change it: \(line)\n"
                            + "As root, \(remedy)")
                }
            }
        }
        let units = units
        let scripts = scripts
        survey.hasSuccessor = survey.hasSuccessor || units.successor != nil || unit != nil
        let mentions = mentions(units)
        survey.hasMentions = !mentions.isEmpty
        survey.notes += units.notes + scripts.notes + mentions
        survey.problems += units.problems + scripts.problems
        return survey
    }

    /// Returns notes about the jobs, scripts and units that mention ZooKeeper and cannot be judged.
    private func mentions(_ units: OldUnits) -> [String] {
        let jobs = tables.flatMap { file, table in
            table.mentions(command).map { job -> (name: String, remedy: String) in
                let line = job.line.drop { $0.isWhitespace }.prefix(200)
                return (
                    "line \(job.number) of \(file.title) (\(line))",
                    file.remedy(line: job.number, byRoot: isTypedByRoot)
                )
            }
        }
        return (jobs + scripts.mentions + units.mentions).map {
            "\($0.name) mentions ZooKeeper, and aviary cannot tell what it starts. If it can start "
                + "the old server, type first on that host: \($0.remedy)"
        }
    }

    /// The commands with which an operator puts jobs and scripts out of use.
    var remedies: [String] {
        let lines = tables.flatMap { file, table in
            table.jobs(command).filter { $0.verdict == .starts }
                .map { file.remedy(line: $0.number, byRoot: isTypedByRoot) }
        }
        return lines + scripts.remedies
    }

    /// What a person must judge who replaces the server by hand, with the command for each.
    var doubts: [String] {
        let jobs = tables.flatMap { file, table in
            table.jobs(command).filter { $0.verdict == .unclear }.map { job in
                "If line \(job.number) of \(file.title) can start the old server, type first: "
                    + file.remedy(line: job.number, byRoot: isTypedByRoot)
            }
        }
        let units = units
        return jobs + units.doubts + loops().map(\.doubt) + mentions(units)
    }

    /// The scripts that run now and can start the server, such as a loop that asks for its status.
    ///
    /// `parents` of the server are named elsewhere.
    func loops(except parents: [RunningProcess] = []) -> [RunningScript] {
        let units = units
        var found = host.scripts().filter { script in
            script.canStart(command) && !units.names(script)
                && !parents.contains { $0.pid == script.process.pid }
        }
        // A job of cron ends soon, and its line is judged as such.
        for _ in Attempts(seconds: host.scriptTimeout, pause: 200) {
            if found.isEmpty { break }
            let now = host.scripts().map { [String($0.process.pid)] + $0.process.words }
            found.removeAll { !now.contains([String($0.process.pid)] + $0.process.words) }
        }
        return found
    }

    /// The commands that undo `remedies`, except those for units.
    var withdrawals: [String] {
        tables.flatMap { file, table in
            table.withdrawn(command).map { file.withdrawal(line: $0, byRoot: isTypedByRoot) }
        } + scripts.withdrawals
    }

    /// The other units that certainly start the server.
    var certainUnits: [String] { units.certain }

    /// Those of them that do it at the next boot, or with another unit.
    var enabledUnits: [String] { certainUnits.filter { host.state(of: $0).isEnabled } }

    /// The end of a message about something that aviary cannot judge.
    static func question(_ remedy: String) -> String {
        "If it can start that server, \(remedy)\nThen, or if it cannot, add --accept-jobs"
    }

    /// Puts everything that certainly starts the old server out of use.
    ///
    /// `aviary` is the new server, and `dropIn` the text that lets a unit run it. A job starts it at
    /// each boot if no unit does. What starts Aviary comes last: after a reboot at any moment, or an
    /// error, servers of one product start.
    func disable(for aviary: ProcessImage?, dropIn: (UnitTakeover) throws -> String) throws {
        try alone {
            let units = units
            try units.silence(configuration)
            try scripts.disable()
            var isStarted = unit != nil || units.successor != nil
            var last: (file: JobFile, table: JobTable)?
            for (file, table) in writableTables {
                let new = try table.disabled(command) { user in
                    guard !isStarted, let aviary else { return nil }
                    let line = try script(starting: aviary, by: user ?? file.user)
                    isStarted = line != nil
                    return line
                }
                if new == table { continue }
                if new.startsAviary { last = (file, new) } else { try file.write(new) }
            }
            // After a power failure, later changes could be there without these.
            host.flush()
            if let last { try last.file.write(last.table) }
            try units.succeed(dropIn)
        }
    }

    private var startScript: String { "\(host.startScripts)/\(port).sh" }

    /// Writes the script with which a job of this user starts Aviary, and returns the command of the job;
    /// nil if the user may not start it.
    ///
    /// Every user can read /etc/cron.d, and cron ignores a file that has a line of 1000 characters.
    private func script(starting aviary: ProcessImage, by user: String) throws -> String? {
        guard var text = aviary.line(of: user, logging: TakeoverRecord.path(port) + ".log"),
            let runner = UserAccount(named: user)?.id
        else { return nil }
        // Root does not write where the user of the server can put a link.
        if runner == aviary.user, let file = aviary.pidFile(configuration) {
            text += "\n[ ! -f \(ShellWord.quoted(file)) ] || echo $! >\(ShellWord.quoted(file))"
        }
        try PrivateFile.write(
            text + "\n", to: startScript, for: OwnProcess.user == 0 ? runner : OwnProcess.user)
        // The mask of root can close new folders to the user of the job.
        if host.isRoot {
            for folder in [host.startScripts, host.startScripts + "/.."] {
                if let mode = FileStatus(folder)?.mode {
                    try? Files.setMode(mode | 0o11, of: folder)
                }
            }
        }
        return "/bin/sh \(ShellWord.quoted(startScript))"
    }

    /// What a takeover has put out of use, for people.
    var changed: [String] {
        tables.filter(\.table.isChanged).map(\.file.title)
            + scripts.recorded.map { "/etc/init.d/\($0)" }
            + replacedUnits.map { "the systemd unit \($0.unit)" }
    }

    private var replacedUnits: [UnitTakeover] {
        OldUnits.replaced(configuration, except: unit, on: host)
    }

    /// Lets only the server's own unit start Aviary.
    func retire() throws { try alone { try retireAll() } }

    private func retireAll() throws {
        for other in replacedUnits {
            if other.startsAviary { try other.silence(configuration) }
            // An earlier release has taken an alias for another unit. Its drop-in would keep the old
            // server from starting.
            if unit != nil, host.state(of: other.unit).id == unit { try other.withdraw() }
        }
        for (file, table) in writableTables where table.startsAviary {
            try file.write(table.retired())
        }
        try? POSIXFileSystem().remove(startScript)
    }

    /// Brings back what was put out of use.
    ///
    /// Before that, nothing may start Aviary any more. Then one failure does not keep the others from
    /// coming back.
    func restore() throws {
        if let unit, UnitTakeover(unit: unit, host: host).startsAviary {
            throw LauncherError("the systemd unit \(unit) still starts Aviary")
        }
        try alone {
            try retireAll()
            host.flush()
            var failures: [any Error] = []
            func attempt(_ step: () throws -> Void) {
                do { try step() } catch { failures.append(error) }
            }
            for (file, table) in writableTables where table.isChanged {
                attempt { try file.write(table.restored()) }
            }
            for (file, table) in tables where table.isChanged && !table.isWhole {
                attempt {
                    throw LauncherError(
                        "\(file.title) is not in UTF-8, so aviary cannot change it. Remove the words '# "
                            + "aviary takeover \(port): ' there, and the line that starts Aviary")
                }
            }
            attempt { try scripts.restore() }
            for other in replacedUnits { attempt { try other.withdraw() } }
            if let first = failures.first { throw first }
        }
    }

    /// Changes jobs while no other takeover does.
    private func alone(_ change: () throws -> Void) throws {
        let lock = try JobFile.lock(in: host.records)
        try withExtendedLifetime(lock) { try change() }
    }
}
