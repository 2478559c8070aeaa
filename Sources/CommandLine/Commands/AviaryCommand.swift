package import ArgumentParser
import Configuration
import ContainerImage
import Formats
import GuardedCommands
import Messages
import ServerDriver
import ServerProbes
import SystemCalls

/// The `aviary` program, with one subcommand for each command.
package struct AviaryCommand: AsyncParsableCommand {
    /// The program's name, version and subcommands.
    package static let configuration = CommandConfiguration(
        commandName: "aviary",
        abstract: "A whole ZooKeeper ensemble in one binary.",
        version: AviaryVersion.number,
        subcommands: [
            EntrypointCommand.self, HostServiceCommand.self, CommandGuard.self,
            BackupObserverCommand.self, ConsoleRelayCommand.self, AdminTunnelCommand.self,
        ],
        groupedSubcommands: [
            CommandGroup(
                name: "Run",
                subcommands: [
                    UpCommand.self, DownCommand.self, StartCommand.self, StopCommand.self,
                    RestartCommand.self, KillCommand.self, PauseCommand.self, ResumeCommand.self,
                    SuperviseCommand.self, ServerCommand.self, TestCommand.self,
                ]),
            CommandGroup(
                name: "Look",
                subcommands: [
                    StatusCommand.self, ConsoleCommand.self, TopCommand.self, LogsCommand.self,
                    WaitCommand.self, ListCommand.self, UseCommand.self, HealthCommand.self,
                    CheckCommand.self, DoctorCommand.self,
                ]),
            CommandGroup(
                name: "Use",
                subcommands: [
                    CLICommand.self, LockCommand.self, ElectCommand.self, WatchCommand.self,
                    TreeCommand.self,
                ]),
            CommandGroup(
                name: "Change",
                subcommands: [
                    PlanCommand.self, ApplyCommand.self, AddCommand.self, RemoveCommand.self,
                    ReplaceCommand.self, ScaleCommand.self, RollCommand.self,
                    LeaderCommand.self, TakeoverCommand.self, AdoptCommand.self, TLSCommand.self,
                    SecretCommand.self,
                ]),
            CommandGroup(
                name: "Back up and recover",
                subcommands: [
                    BackupCommand.self, RestoreCommand.self, RecoverCommand.self,
                    AttachCommand.self, PurgedCommand.self, CleanCommand.self,
                ]),
            CommandGroup(
                name: "Read data files",
                subcommands: [HistoryCommand.self, LogCommand.self, SnapshotCommand.self]),
            CommandGroup(
                name: "Write files",
                subcommands: [
                    SpecCommand.self, GenerateCommand.self, RenderCommand.self,
                    ImportCommand.self, SchemaCommand.self,
                ]),
            CommandGroup(
                name: "For the shell",
                subcommands: [CompletionCommand.self, ManualCommand.self, VersionCommand.self]),
        ])

    /// The end of the help, which stays on the screen.
    static let examples = """
        EXAMPLES:
          aviary up --detach             start three servers; 'aviary down' stops them
          aviary cli create /hello you   write a znode
          aviary test -- pytest          give your tests servers of their own
        """

    /// Creates the command with default values; ArgumentParser then fills them in.
    package init() {}

    /// Prepares the process, and the start of a container.
    ///
    /// This needs a process with one thread: call it first, before any task is awaited.
    package static func begin() {
        // If the caller has closed a standard descriptor, the next file would get its number. Writing still fails,
        // as it should.
        for descriptor in 0..<CInt(3) where !Descriptor.isOpen(descriptor) {
            _ = try? Descriptor.open("/dev/null")
            Descriptor.setInherited(true, descriptor)
        }
        _ = EntrypointCommand.preparedAsRoot
    }

    /// Runs the command of this process's command line.
    ///
    /// `commit` is what the program was built from, and `tag` its name; empty if it has none.
    ///
    /// The parser's own `main` would end the program in an ordinary way after each Ctrl-C.
    package static func program(commit: String, tag: String) async {
        // A broken connection is an error of one command. It must not end the program.
        Program.ignoreBrokenPipes()
        if let complaint = Program.missingKernelFiles {
            Program.note("aviary: \(complaint)")
            exit(withError: ExitCode(ExitStatus.failed.rawValue))
        }
        let name = Program.arguments.first?.split(separator: "/").last.map(String.init) ?? ""
        if name == "nc" {
            exit(withError: ExitCode(NetworkCat.run(Array(Program.arguments.dropFirst()))))
        }
        if name == "curl" {
            exit(withError: ExitCode(Curl.run(Array(Program.arguments.dropFirst()))))
        }
        if let script = ApacheScript(Program.arguments) {
            if let words = script.shellWords() {
                return await run(["entrypoint", "zkCli.sh"] + words)
            }
            do { try Program.run { try script.run() } } catch { exit(withError: error) }
            return
        }
        if Program.arguments.dropFirst().first == "zkCli.sh", !Container.scripts.contains(name) {
            return await run(["entrypoint"] + Program.arguments.dropFirst())
        }
        if Container.scripts.contains(name) {
            await run(["entrypoint", name] + Program.arguments.dropFirst())
            return
        }
        let words = Array(Program.arguments.dropFirst())
        if words == ["--version"] || words == ["version"] {
            // Scripts take standard output for the version.
            Program.show(configuration.version)
            Program.note(origin(commit: commit, tag: tag))
            return
        }
        if let word = words.first,
            let complaint = shellCommand(words) ?? unknownSubcommand(word) ?? mistypedInnerCommand(
                words) ?? negativeNumber(words)
        {
            Program.note("aviary: " ++ complaint)
            exit(withError: ExitCode(ExitStatus.misused.rawValue))
        }
        if words.first != "server" {
            do { _ = try ClientSecurity.ofEnvironment.configuration() } catch {
                Program.note(
                    "aviary: \(ClientSecurity.variable): \(LauncherError(describing: error))"
                        as Message)
                exit(withError: ExitCode(ExitStatus.misused.rawValue))
            }
        }
        await run(words)
    }

    /// Returns the lines that say what the program was built from.
    ///
    /// Scripts take the last word for the commit.
    static func origin(commit: String, tag: String) -> String {
        (tag.isEmpty ? "" : "tag \(tag)\n") + "commit \(commit)"
    }

    /// Runs the command that these arguments name, and ends the program if it fails.
    private static func run(_ arguments: [String]) async {
        do {
            var command = try await asyncParseAsRoot(arguments)
            if var subcommand = command as? any AsyncParsableCommand {
                try await subcommand.run()
            } else {
                try command.run()
            }
        } catch {
            InterruptedEnd.perform()
            var text = fullMessage(for: error)
            let code = exitCode(for: error)
            if text.hasPrefix("OVERVIEW: \(configuration.abstract)") { text += "\n\n\(examples)" }
            if !text.isEmpty {
                code == .success ? Program.show(Program.wrapped(text)) : Program.note(text)
            }
            exit(withError: code)
        }
    }

    /// Returns the message for a negative number, which the parser would take for an option.
    static func negativeNumber(_ words: [String]) -> Message? {
        guard let subcommand = words.first else { return nil }
        let place = words.indices.dropFirst().first { place in
            let isValue = words[place - 1].hasPrefix("-") && Int(words[place - 1]) == nil
            return !isValue && (Int(words[place]) ?? 0) < 0
        }
        guard let number = place.map({ words[$0] }) else { return nil }
        switch subcommand {
        case "scale":
            return "scale takes the new number of voting servers, 1 to 255, and not \(number); to "
                ++ "remove servers: '\(run: .remove, "ID")'"
        case "start", "stop", "restart", "kill", "pause", "resume", "logs", "remove", "replace",
            "roll":
            return "\(subcommand) takes server ids, not \(number); '\(run: .status)' shows them"
        default: return nil
        }
    }

    /// Returns the message for a command of the ZooKeeper shell that was typed without `cli`.
    static func shellCommand(_ words: [String]) -> Message? {
        guard let word = words.first else { return nil }
        let hasPath = zip(words, words.dropFirst()).contains { $0 != "--dir" && $1.hasPrefix("/") }
        // Without a znode, these words are about ensembles.
        let isAboutZnode = hasPath && ["ls", "create", "delete", "rm"].contains(word)
        guard isAboutZnode || shellCommands.contains(word) else { return nil }
        let typed = [word == "rm" ? "delete" : word] + words.dropFirst().map(ShellWord.quoted)
        return "znodes are read and written with the ZooKeeper shell. Type: \(Remedy(.cli, typed))"
    }

    private static let shellCommands: Set<String> = [
        "get", "set", "stat", "deleteall", "getAcl", "setAcl", "getEphemerals",
        "getAllChildrenNumber", "setquota", "listquota", "delquota",
    ]

    /// Returns the message for an unknown command; the parser would only call it unexpected.
    static func unknownSubcommand(_ word: String) -> Message? {
        let subcommands = configuration.subcommands.compactMap { $0.configuration.commandName }
        guard !word.hasPrefix("-"), word != "help", !subcommands.contains(word) else { return nil }
        let hint = meantSubcommand(word, among: subcommands).map { ". Did you mean \($0)?" } ?? "."
        return "unknown subcommand \(word)\(hint) 'aviary --help' lists all subcommands"
    }

    /// Names that other programs use for our commands.
    private static let synonyms = [
        "list": "ls", "ps": "status", "info": "status", "create": "up", "launch": "up", "run": "up",
        "delete": "down --purge", "destroy": "down --purge", "rm": "down --purge",
        "shell": "cli", "connect": "cli", "select": "use", "switch": "use", "validate": "check",
        "upgrade": "roll", "update": "apply", "unpause": "resume", "continue": "resume",
        "migrate": "takeover", "cert": "tls", "certs": "tls", "ssl": "tls", "dashboard": "console",
        "ui": "console", "web": "console", "undo": "purged", "purge": "down --purge",
    ]

    /// Returns the command for a synonym, a command with the same letters in another order, or the
    /// nearest command.
    private static func meantSubcommand(_ word: String, among subcommands: [String]) -> String? {
        synonyms[word] ?? subcommands.first { $0.sorted() == word.sorted() }
            ?? NearestWord.of(word, in: subcommands)
    }

    /// Returns the complaint about a word such as `clinet` in `aviary tls clinet`.
    static func mistypedInnerCommand(_ words: [String]) -> Message? {
        guard words.count > 1, ["tls", "tree"].contains(words[0]), !words[1].hasPrefix("-"),
            let outer = configuration.subcommands.first(where: {
                $0.configuration.commandName == words[0]
            })
        else { return nil }
        let names = outer.configuration.subcommands.compactMap { $0.configuration.commandName }
        guard !names.contains(words[1]) else { return nil }
        let hint = meantSubcommand(words[1], among: names).flatMap {
            names.contains($0) ? " Did you mean \($0)?" : nil
        }
        return
            "unknown subcommand \(words[0]) \(words[1]).\(hint ?? "") There are: \(names.joined(separator: ", "))"
    }
}
