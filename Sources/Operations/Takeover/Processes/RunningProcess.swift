// A running process and its place among the others, as Linux shows them in /proc. This tells whether a
// process has started a server as a part of a script.

internal import Storage
import SystemCalls

/// What `/proc` says about a process.
struct RunningProcess: Equatable {
    var pid: Int32
    /// The name of its program; Linux keeps 15 characters of it.
    var name: String
    /// The program and its arguments.
    var words: [String] = []
    var parent: Int32 = 1
    /// The process group, which a shell in a terminal makes for each command.
    var group: Int32
    var session: Int32
    /// The number of its terminal; 0 without one.
    var terminal: Int32 = 0
    /// The process group that its terminal listens to.
    var foreground: Int32 = -1

    static let shells: Set = [
        "ash", "bash", "csh", "dash", "fish", "ksh", "mksh", "sh", "tcsh", "zsh",
    ]

    /// Reads it; nil if there is no such process.
    init?(of pid: Int32) {
        guard let line = ProcessLine(of: pid) else { return nil }
        let words = (KernelFile.text("/proc/\(pid)/cmdline") ?? "").split(separator: "\0")
        self.init(line, words: words.map(String.init))
    }

    init?(_ line: ProcessLine, words: [String]) {
        let numbers = (4...8).compactMap { line.number($0).flatMap { Int32(exactly: $0) } }
        guard numbers.count == 5 else { return nil }
        self.init(
            pid: line.pid, name: line.name, words: words, parent: numbers[0],
            group: numbers[1], session: numbers[2], terminal: numbers[3], foreground: numbers[4])
    }

    init(
        pid: Int32, name: String, words: [String] = [], parent: Int32 = 1, group: Int32,
        session: Int32, terminal: Int32 = 0, foreground: Int32 = -1
    ) {
        self.pid = pid
        self.name = name
        self.words = words
        self.parent = parent
        self.group = group
        self.session = session
        self.terminal = terminal
        self.foreground = foreground
    }

    /// Returns the process and its parents, without the first process of the system.
    static func line(from pid: Int32) -> [RunningProcess] {
        var line: [RunningProcess] = []
        var next = pid
        // A process can end meanwhile, and another one can get its number.
        while next > 1, line.count < 100, let process = RunningProcess(of: next) {
            line.append(process)
            next = process.parent
        }
        return line
    }

    /// Whether a person uses this shell in a terminal, and has typed the command that `child` runs.
    ///
    /// Only such a shell gives each command a process group of its own. A script does not, nor does a
    /// loop in the background.
    func isTerminalShell(of child: RunningProcess) -> Bool {
        RunningProcess.shells.contains(name) && terminal != 0 && session == child.session
            && group != child.group
    }

    /// Waits until this shell shows its prompt again; returns whether it does other things instead.
    func goesOn() -> Bool {
        // Between two commands of a loop, the terminal belongs to the shell for a moment.
        var waiting = 0
        for _ in Attempts(seconds: 5, pause: 20) {
            guard let now = RunningProcess(of: pid) else { return false }
            waiting = now.group == now.foreground ? waiting + 1 : 0
            if waiting == 15 { return false }
        }
        return true
    }

    /// Whether this is a shell, or a script that one runs.
    var isShell: Bool {
        // A script has its own name, and the program is the shell. A shell of a login is called -sh.
        let program = words.first?.split(separator: "/").last?.drop { $0 == "-" } ?? ""
        return [name, String(program)].contains { RunningProcess.shells.contains($0) }
    }

    /// Whether this is a script, of a shell or of a similar language.
    var isScript: Bool {
        let program = words.first?.split(separator: "/").last ?? ""
        return isShell || ["perl", "python", "ruby"].contains { program.hasPrefix($0) }
    }

    /// The process for people, such as `process 4711 (sh /opt/start.sh)`.
    var title: String {
        // The text of a script can have several lines.
        let line = words.joined(separator: " ").map { ($0.asciiValue ?? 33) < 33 ? " " : $0 }
        return "process \(pid) (\(line.isEmpty ? name : String(line.prefix(200))))"
    }
}
