import ArgumentParser
import Configuration
import ContainerImage
import Formats
import Messages
import ServerDriver
import ServerHosts
import ServerProbes
import Storage
import SystemCalls

/// `zkServer.sh` outside the image, with the output, the exit codes and the files of Apache's script.
struct ServerScript {
    private let command: String
    /// The path of zoo.cfg.
    private let path: String
    /// The folder with `bin`, `conf` and `logs`.
    private let prefix: String

    init(_ command: String, path: String, prefix: String) {
        (self.command, self.path, self.prefix) = (command, path, prefix)
    }

    func run() throws {
        EntrypointCommand.announce(path)
        if command == "version" {
            return Program.show("Apache ZooKeeper, version \(AviaryVersion.serverLine)")
        }
        guard
            ["start", "start-foreground", "stop", "restart", "status", "print-cmd"].contains(
                command)
        else {
            return Program.note(
                "Usage: zkServer.sh [--config <conf-dir>] {start|start-foreground|stop|version|restart|status|print-cmd}"
            )
        }
        let configuration = try ApacheScript.configuration(
            path,
            advice: "Copy zoo_sample.cfg there, or name a file: zkServer.sh \(command) ./zoo.cfg")
        if command == "status" {
            return try EntrypointCommand.showStatus(plan(configuration))
        }
        ProcessEnvironment[ServerEnvironment.scriptName] = "1"
        // A script that cannot be read may name another pid file.
        let (environment, problems) = try EnvironmentFiles(beside: path).read()
        for problem in problems where problem.severity == .warning { Program.note("\(problem)") }
        let server = ScriptedServer(path: path, data: configuration.dataDirectory)
        let pidFile = environment.pidFile ?? server.data + "/zookeeper_server.pid"
        if command == "stop" { return try stop(server, pidFile) }
        if command == "print-cmd" { return Program.show(commandLine(environment)) }
        for folder in [server.data, configuration.logDirectory]
        where environment.forbidsNewDirectories && FileStatus(folder + "/version-2") == nil {
            Program.show("ZooKeeper data directory is missing at \(folder)")
            throw LauncherError("correct the path, or make the directory: zkServer-initialize.sh")
        }
        if command == "start-foreground" {
            throw LauncherError("\(Program.path): \(Container.execute(serverWords))")
        }
        if command == "restart" {
            if let refusal = ServerProgram.refusalWithKeyStores(of: path) {
                throw LauncherError(
                    "\(refusal)\nThe server would not start, so nothing was stopped")
            }
            try stop(server, pidFile)
        }
        try start(server, pidFile, configuration, logIn: environment.logFolder ?? prefix + "/logs")
    }

    private var serverWords: [String] { [Program.path, "server", AbsolutePath.of(path)] }

    /// Returns the command that starts the server in another shell, which has sourced nothing.
    private func commandLine(_ environment: ServerEnvironment) -> String {
        let variables = ServerEnvironment.optionNames.compactMap { name in
            environment[name].flatMap { $0.isEmpty ? nil : "\(name)=\($0)" }
        }
        return ((variables.isEmpty ? [] : ["env"] + variables) + serverWords).map(ShellWord.quoted)
            .joined(separator: " ")
    }

    /// Returns the way to ask the server; it needs `myid` only if zoo.cfg itself has no port.
    private func plan(_ configuration: ServerConfiguration) throws -> ContainerPlan {
        func text(_ file: String) throws -> String {
            try AtomicFile.read(file, in: POSIXFileSystem()).map(FileText.decode) ?? ""
        }
        let environment = EnvironmentFiles(beside: path).readOrWarn()
        var placed = ServerConfiguration.parse(
            try text(path), file: path, environment: environment ?? ServerEnvironment()
        ).configuration
        if let file = placed.dynamicConfigFile,
            let members = try? DynamicFile.parse(text(file), file: file)
        {
            placed.membership = members
        }
        let file = configuration.dataDirectory + "/myid"
        let id = try? MyID.parse(text(file), file: file)
        let members = placed.membership
        if let own = placed.isStandalone ? members.members.first : id.flatMap(members.member) {
            _ = placed.adoptClientPlaces(
                of: own, placed.isStandalone ? .presumed : .agreed, file: "", isSameHost: ==)
        } else if placed.clientPort == nil, placed.secureClientPort == nil, !placed.isStandalone {
            throw LauncherError(
                "\(path) has the client ports only in the list of servers, so this user must be able to "
                    + "read that list and the server's id in \(file). Or add clientPort to zoo.cfg")
        }
        return ContainerPlan(asking: placed, of: path)
    }

    private func pid(in file: String) throws -> Int32 {
        Int32(try LauncherFile.text(file)?.filter(\.isNumber) ?? "") ?? 0
    }

    private func start(
        _ server: ScriptedServer, _ pidFile: String, _ configuration: ServerConfiguration,
        logIn logFolder: String
    ) throws {
        func fail(_ result: String) -> ExitCode {
            Program.show("Starting zookeeper ... \(result)")
            return ExitCode(ExitStatus.failed.rawValue)
        }
        let former = try pid(in: pidFile)
        if server.runs(as: former) { throw fail("already running as process \(former).") }
        let fileSystem = POSIXFileSystem()
        let pidFolder = String(pidFile[..<(pidFile.lastIndex(of: "/") ?? pidFile.startIndex)])
        for folder in [pidFolder, logFolder] { try? fileSystem.makeDirectory(folder) }
        guard let note = try? Descriptor.open(pidFile, [.write, .create]) else {
            throw fail("FAILED TO WRITE PID")
        }
        defer { Descriptor.close(note) }
        let folder = [logFolder, server.data].first { Files.may(.write, $0) } ?? pidFolder
        let log =
            "\(folder)/zookeeper-\(ProcessEnvironment["USER"] ?? "")-server-\(OwnProcess.hostName).out"
        let output = try Descriptor.open(log, [.write, .create, .append])
        defer { Descriptor.close(output) }
        let pid = try Processes.spawn(
            Program.path, Array(serverWords.dropFirst()), [(output, 1), (output, 2)])
        Descriptor.overwrite(note, with: "\(pid)")
        let plan = try? plan(configuration)
        // Another server at the same port would answer at once.
        MonotonicClock.sleep(milliseconds: 1000)
        for _ in Attempts(seconds: 20, pause: 100) {
            guard try Processes.collect(pid) == nil else {
                if let refusal = ServerProgram.refusalWithKeyStores(of: path) {
                    Program.note(refusal)
                }
                Program.note("aviary: the log has the reason: tail \(log)")
                throw fail("FAILED TO START")
            }
            if let plan, plan.health.alive(plan.access, milliseconds: 500).isGood {
                return Program.show("Starting zookeeper ... STARTED")
            }
        }
        Program.note("aviary: the server runs, but does not answer yet: tail \(log)")
        Program.show("Starting zookeeper ... STARTED")
    }

    private func stop(_ server: ScriptedServer, _ pidFile: String) throws {
        guard try POSIXFileSystem().exists(pidFile) else {
            if let pid = server.running {
                Program.note("aviary: the server runs as process \(pid), which has no pid file")
            }
            return Program.show(
                "Stopping zookeeper ... no zookeeper to stop (could not find file \(pidFile))")
        }
        let named = try pid(in: pidFile)
        // A second start, which has failed, can have replaced the id.
        if let pid = server.runs(as: named) ? named : server.running {
            try end(pid)
        } else if case .hidden = server.identify(named) {
            throw LauncherError("process \(named) of \(pidFile) belongs to another user")
        } else if case .server(let other) = server.identify(named) {
            throw LauncherError(
                "process \(named) of \(pidFile) is the server of \(other), which does not seem to use "
                    + "\(server.data). To stop it: kill \(named). If the file is stale, remove it")
        }
        try POSIXFileSystem().remove(pidFile)
        Program.show("Stopping zookeeper ... STOPPED")
    }

    private func end(_ pid: Int32) throws {
        let words = ProcessTable.arguments(of: pid)
        do { try Signal.terminate.send(to: pid) } catch {
            throw LauncherError("process \(pid) cannot be stopped: \(error)")
        }
        let hasEnded = Attempts(seconds: 30, pause: 50).contains { _ in
            ProcessTable.arguments(of: pid) != words
        }
        guard hasEnded else { throw LauncherError("process \(pid) still runs") }
    }
}
