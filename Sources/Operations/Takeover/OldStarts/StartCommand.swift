// Tells whether a line of a crontab, of a script or of a unit starts one server of Apache ZooKeeper.

/// Reads commands of a shell, as far as people write them into crontabs and start scripts.
struct StartCommand {
    /// What a command does to the server.
    enum Verdict: Equatable {
        /// It starts the server, and has no other effect.
        case starts
        /// It may start the server, or it starts the server and does something else, too.
        case unclear
        /// It does not start this server.
        case other
    }

    /// One of the commands in a line.
    private enum Part: Equatable { case starts, unclear, other, harmless }

    /// Words after which the command of a shell begins.
    private static let keywords: Set = ["if", "then", "else", "elif", "do", "while", "until", "!"]
    /// Programs that only look, wait or prepare.
    private static let harmless: Set = [
        "[", "[[", ".", ":", "cd", "date", "done", "echo", "esac", "exit", "export", "false", "fi",
        "grep", "logger", "mkdir", "nc", "pgrep", "pidof", "ps", "sleep", "source", "test", "true",
        "ulimit", "umask", "wait", "wc",
    ]
    private static let subcommands: Set = ["start", "start-foreground", "restart"]
    /// Where a shell finds programs.
    private static let folders = [
        "/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin",
    ]

    /// Where a command runs.
    private struct Place {
        /// The working directory; nil if it is not known.
        var folder: String?
        /// The home of the user; nil if it is not known.
        let home: String?

        /// Returns the absolute path that a word stands for.
        func path(_ word: String) -> String? {
            for sign in ["~", "$HOME", "${HOME}"] where word == sign || word.hasPrefix(sign + "/") {
                return home.map { $0 + word.dropFirst(sign.count) }
            }
            return word.hasPrefix("/") ? word : folder.map { "\($0)/\(word)" }
        }
    }

    /// Whether a path leads to the zoo.cfg of the server; nil if there is no such file.
    let isItsFile: (String) -> Bool?
    /// Returns the text of a script; nil for other files.
    let script: (String) -> String?
    /// Returns the home of a user; nil if there is none.
    var home: (String) -> String? = { _ in nil }

    /// Judges a whole line.
    ///
    /// It begins in `folder`, or else in the home of its user.
    func verdict(on line: String, in folder: String? = nil, home: String? = nil) -> Verdict {
        let parts = parts(of: line, Place(folder: folder ?? home, home: home))
        if parts.contains(.unclear) { return .unclear }
        guard parts.contains(.starts) else { return .other }
        return parts.contains(.other) ? .unclear : .starts
    }

    /// Whether a script starts the server, whatever else it does.
    func isStarted(by text: String) -> Bool {
        parts(of: text, Place(home: nil)).contains(.starts)
    }

    /// Whether a script can start the server.
    func canStart(_ text: String) -> Bool {
        guard StartCommand.names(text) else { return false }
        let first = text.prefix { $0 != "\n" }.split(separator: " ").map { String($0) }
        // The commands of other languages look different.
        guard
            !text.hasPrefix("#!")
                || first.contains(where: { RunningProcess.shells.contains(StartCommand.name($0)) })
        else { return true }
        // Scripts can call each other without end.
        let alone = StartCommand(isItsFile: isItsFile, script: { _ in nil }, home: home)
        let parts = alone.parts(of: text, Place(home: nil))
        return parts.contains(.starts) || parts.contains(.unclear)
    }

    /// Whether a text names a program that starts servers of Apache ZooKeeper.
    static func names(_ text: String) -> Bool {
        ["zkServer.sh", "zookeeper-server-start", "QuorumPeerMain"].contains { text.contains($0) }
    }

    /// Whether a text mentions ZooKeeper, but names no program that starts servers.
    ///
    /// Aviary reads only one level of scripts, so it cannot tell what such a job starts.
    static func onlyMentions(_ text: String) -> Bool {
        text.lowercased().contains("zookeeper") && !names(text)
    }

    private func parts(of text: String, _ beginning: Place) -> [Part] {
        var place = beginning
        return StartCommand.commands(in: text).map { words in
            if let change = words.firstIndex(of: "cd") {
                let named = words[(change + 1)...].first { !$0.hasPrefix("-") }
                place.folder = place.path(named ?? "~")
                return .harmless
            }
            return part(words.drop { StartCommand.keywords.contains($0) }, in: place)
        }
    }

    private func part(_ words: ArraySlice<String>, in place: Place) -> Part {
        let index = words.firstIndex { StartCommand.names($0) }
        // A variable can stand for the program.
        if let index, StartCommand.isAssignment(words[index]) { return .unclear }
        let command = words.first { !StartCommand.isAssignment($0) }
        guard let command, !StartCommand.isRedirection(command),
            !StartCommand.harmless.contains(StartCommand.name(command))
        else { return .harmless }
        if let index { return start(words, at: index, in: place) }
        var files = words.compactMap { place.path($0) }
        if !command.contains("/") { files += StartCommand.folders.map { "\($0)/\(command)" } }
        if ["service", "rc-service", "invoke-rc.d"].contains(StartCommand.name(command)) {
            files += words.dropFirst().map { "/etc/init.d/\($0)" }
        }
        return files.contains { script($0).map { canStart($0) } ?? false } ? .unclear : .other
    }

    /// Judges the command that names, at this place, a program that starts servers.
    private func start(
        _ words: ArraySlice<String>, at index: Int, in place: Place
    ) -> Part {
        var rest = words[(index + 1)...].prefix { !StartCommand.isRedirection($0) }
        guard StartCommand.name(words[index]) == "zkServer.sh" else {
            let file = rest.first { !$0.hasPrefix("-") }
            return belongs(to: [file.flatMap { place.path($0) }])
        }
        var folder = words.first { $0.hasPrefix("ZOOCFGDIR=") }.map { String($0.dropFirst(10)) }
        if rest.first == "--config" {
            folder = rest.dropFirst().first
            rest = rest.dropFirst(2)
        }
        guard let subcommand = rest.first else { return .harmless }
        if subcommand.contains("$") { return .unclear }
        guard StartCommand.subcommands.contains(subcommand) else { return .harmless }
        let named = rest.dropFirst().first
        if let named, named.contains("/") { return belongs(to: [place.path(named)]) }
        let file = named ?? "zoo.cfg"
        if let folder { return belongs(to: [place.path("\(folder)/\(file)")]) }
        guard let program = place.path(words[index]) else { return .unclear }
        let own = program.dropLast("zkServer.sh".count)
        var files = ["\(own)../conf/\(file)", "\(own)../etc/zookeeper/\(file)"]
        // Debian's package has them elsewhere.
        if own == "/usr/share/zookeeper/bin/" { files.append("/etc/zookeeper/conf/\(file)") }
        return belongs(to: files)
    }

    /// Judges a server by the first of these files that exists.
    private func belongs(to files: [String?]) -> Part {
        for case let file? in files {
            if let isIts = isItsFile(file) { return isIts ? .starts : .other }
        }
        return .unclear
    }

    private static func name(_ word: String) -> String {
        word.split(separator: "/").last.map(String.init) ?? word
    }

    private static func isAssignment(_ word: String) -> Bool {
        let name = word.prefix { $0 != "=" }
        return name.count < word.count
            && name.allSatisfy { $0.isLetter || $0.isNumber || $0 == "_" }
    }

    private static func isRedirection(_ word: String) -> Bool {
        let sign = word.drop { $0.isNumber }.first
        return sign == ">" || sign == "<"
    }

    /// Cuts a text into its commands, and each command into words.
    ///
    /// Quotes only separate words here, so that the command of `su -c '…'` is read, too.
    static func commands(in text: String) -> [[String]] {
        var commands: [[String]] = [[]]
        var word = ""
        var isComment = false
        func endWord() {
            if !word.isEmpty { commands[commands.count - 1].append(word) }
            word = ""
        }
        for character in text {
            switch character {
            case "\n":
                isComment = false
                endWord()
                commands.append([])
            case _ where isComment: continue
            case "#" where word.isEmpty: isComment = true
            // As in 2>&1.
            case "&" where word.last == ">": word.append(character)
            // The braces of a variable.
            case "{" where word.last == "$", "}" where word.contains("${"): word.append(character)
            case ";", "&", "|", "(", ")", "{", "}", "`":
                endWord()
                commands.append([])
            case " ", "\t", "'", "\"", "\r": endWord()
            default: word.append(character)
            }
        }
        endWord()
        return commands.filter { !$0.isEmpty }
    }
}
