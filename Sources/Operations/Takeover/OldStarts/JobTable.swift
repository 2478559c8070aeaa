// The text of a crontab or of a start script. Lines that start a server become comments, and come
// back as they were.

import Formats

/// A table of jobs, of which some may start the server at a client port.
struct JobTable: Equatable {
    /// The format of the lines.
    enum Form: Equatable {
        /// The crontab of a user.
        case crontab
        /// A crontab in which each line names its user.
        case systemCrontab
        /// A script that runs at each boot, as root.
        case script

        /// The beginning of a line that an operator has put out of use.
        ///
        /// In a script, a command stays in its place: the line can be the only one between `then` and `fi`.
        var mark: String { (self == .script ? ": " : "") + "# replaced by Aviary: " }
    }

    /// A line that starts the server, or may start it.
    struct Job: Equatable {
        /// Counted from 1.
        var number: Int
        var line: String
        /// The user; nil if the line does not name one.
        var user: String?
        var verdict: StartCommand.Verdict
    }

    let form: Form
    /// The client port of the server.
    let port: Int
    /// The user whose jobs these are, if the lines do not name one.
    private let user: String
    private var lines: [String]
    /// Whether the text has all that the file has.
    ///
    /// A byte that is not UTF-8 would change when aviary writes the text back.
    var isWhole = true

    init(_ text: String, _ form: Form, port: Int, user: String = "root") {
        self.form = form
        self.port = port
        self.user = user
        lines = text.split(separator: "\n", omittingEmptySubsequences: false).map(String.init)
    }

    var text: String { lines.joined(separator: "\n") }

    private var name: String { "# aviary takeover \(port)" }
    /// The beginning of a line that is out of use.
    ///
    /// In a script, a command stays in its place: the line can be the only one between `then` and `fi`.
    private var mark: String { (form == .script ? ": " : "") + name + ": " }
    /// The end of a line that starts Aviary.
    private var sign: String { " " + name }

    /// Whether a takeover has changed this table.
    var isChanged: Bool { restored() != self }

    /// Whether a line starts Aviary.
    var startsAviary: Bool { lines.contains { $0.hasSuffix(sign) } }

    /// Returns the table without the line that starts Aviary.
    func retired() -> JobTable {
        var table = self
        table.lines.removeAll { $0.hasSuffix(sign) }
        return table
    }

    /// Returns the table as it was before the takeover.
    func restored() -> JobTable {
        var table = retired()
        table.lines = table.lines.map {
            $0.hasPrefix(mark) ? String($0.dropFirst(mark.count)) : $0
        }
        return table
    }

    /// Returns the lines that start the server or may start it.
    func jobs(_ command: StartCommand) -> [Job] {
        lines.indices.compactMap { index in
            guard let (user, text) = entry(lines[index]) else { return nil }
            var verdict = self.verdict(command, on: text, of: user, before: index)
            // Part of a longer command.
            let isPart =
                lines[index].hasSuffix("\\") || index > 0 && lines[index - 1].hasSuffix("\\")
            if isPart, verdict == .starts { verdict = .unclear }
            guard verdict != .other else { return nil }
            return Job(number: index + 1, line: lines[index], user: user, verdict: verdict)
        }
    }

    /// Returns the other lines that mention ZooKeeper.
    func mentions(_ command: StartCommand) -> [Job] {
        lines.indices.compactMap { index in
            guard let (user, text) = entry(lines[index]), StartCommand.onlyMentions(text),
                !text.contains("# replaced by Aviary: "),
                !text.contains("# aviary takeover "),
                verdict(command, on: text, of: user, before: index) == .other
            else { return nil }
            return Job(number: index + 1, line: lines[index], user: user, verdict: .other)
        }
    }

    /// Returns the numbers of the lines that an operator has put out of use for this server.
    func withdrawn(_ command: StartCommand) -> [Int] {
        lines.indices.filter { index in
            guard lines[index].hasPrefix(form.mark),
                let (user, text) = entry(String(lines[index].dropFirst(form.mark.count)))
            else { return false }
            return verdict(command, on: text, of: user, before: index) != .other
        }.map { $0 + 1 }
    }

    /// Judges the text of a line of this user.
    ///
    /// Cron runs it in the home of the user, or in the one that an earlier line sets.
    private func verdict(
        _ command: StartCommand, on text: String, of user: String?, before index: Int
    ) -> StartCommand.Verdict {
        guard form != .script else { return command.verdict(on: text, in: "/") }
        let home = lines[..<index].last { $0.hasPrefix("HOME=") }?.dropFirst(5)
            .filter { !"\"' ".contains($0) }
        return command.verdict(on: text, home: home ?? command.home(user ?? self.user))
    }

    /// Returns the table with the jobs that certainly start the server out of use.
    ///
    /// `start` returns the command that starts Aviary, for the user of a line. It runs at each boot.
    func disabled(
        _ command: StartCommand, start: (String?) throws -> String?
    ) rethrows -> JobTable {
        var table = restored()
        let jobs = table.jobs(command).filter { $0.verdict == .starts }
        for job in jobs { table.lines[job.number - 1] = mark + job.line }
        guard let first = jobs.first, let command = try start(first.user) else { return table }
        // Cron takes a percent sign as the end of a line.
        let escaped = command.escaping(["%": "\\%"])
        let line =
            switch form {
            case .crontab: "@reboot \(escaped)"
            case .systemCrontab: "@reboot \(first.user ?? "root") \(escaped)"
            case .script: command
            }
        table.lines.insert(line + sign, at: first.number)
        return table
    }

    /// Returns the user and the command of a line; nil if it has no command.
    private func entry(_ line: String) -> (user: String?, command: String)? {
        var rest = line.drop { $0.isWhitespace }
        guard let first = rest.first, first != "#" else { return nil }
        if form == .script {
            guard !rest.hasPrefix(mark) else { return nil }
            return (nil, line)
        }
        // Other lines set variables.
        guard first.isNumber || first == "*" || first == "@" else { return nil }
        var user: String?
        for field in 0..<((first == "@" ? 1 : 5) + (form == .systemCrontab ? 1 : 0)) {
            let word = rest.prefix { !$0.isWhitespace }
            rest = rest.dropFirst(word.count).drop { $0.isWhitespace }
            let isLast = field == (first == "@" ? 1 : 5)
            if isLast { user = String(word) }
        }
        guard !rest.isEmpty else { return nil }
        return (user, String(rest))
    }
}
