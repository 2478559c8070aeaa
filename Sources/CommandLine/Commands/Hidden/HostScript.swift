import ArgumentParser
import Configuration
import ContainerImage
import Messages
import ServerDriver
import ServerHosts
import ServerProbes
import Storage
import SystemCalls

/// `zkServer.sh` outside the image, with the output, the exit codes and the files of Apache's script.
struct HostScript {
    private static let name = "zkServer.sh"

    private let command: String
    /// The path of zoo.cfg.
    private let path: String
    /// The folder with `bin`, `conf` and `logs`.
    private let prefix: String

    /// Reads a command line; nil unless it is `aviary zkServer.sh …`, or that of a link on a host.
    init?(_ arguments: [String]) {
        let program = arguments.first ?? ""
        let isLink = ("/" + program).hasSuffix("/" + Self.name)
        guard isLink || arguments.dropFirst().first == Self.name, !Container.isOwnImage else {
            return nil
        }
        var words = arguments.dropFirst(isLink ? 1 : 2)
        let beside =
            isLink && program.contains("/") ? program.dropLast(Self.name.count) + ".." : "."
        prefix = ProcessEnvironment["ZOOKEEPER_PREFIX"] ?? String(beside)
        var folders =
            ProcessEnvironment["ZOOCFGDIR"].map { [$0] } ?? [
                prefix + "/conf", "/etc/zookeeper/conf",
            ]
        if words.first == "--config" {
            folders = Array(words.dropFirst().prefix(1))
            words = words.dropFirst(2)
        }
        command = words.popFirst() ?? ""
        let file = words.first ?? ProcessEnvironment["ZOOCFG"] ?? "zoo.cfg"
        let places = file.contains("/") ? [file] : folders.map { "\($0)/\(file)" }
        let found = places.first { FileStatus($0) != nil }
        path = found ?? places.first ?? file
        // In an image of the user's own, a link is the entrypoint.
        let isEntrypoint =
            ["ZOO_DATA_DIR", "ZOO_CONF_DIR", "ZOO_MY_ID"].contains { ProcessEnvironment[$0] != nil }
            || ContainerKind.current != nil
                && (found == nil || OwnProcess.id == 1
                    || LauncherFile.firstLine(path) == ContainerPlanner.mark)
        if isLink, isEntrypoint { return nil }
    }

    func run() throws {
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
        guard let bytes = try AtomicFile.read(path, in: POSIXFileSystem()) else {
            throw LauncherError(
                "there is no file \(path). Copy zoo_sample.cfg there, or name a file: zkServer.sh \(command) ./zoo.cfg"
            )
        }
        if command == "status" { return try EntrypointCommand.showStatus(path, plan()) }
        EntrypointCommand.announce(path)
        var environment = ServerEnvironment(entries: ProcessEnvironment.entries)
        let absolute = Files.absolute(path)
        for file in ServerEnvironment.scripts(
            in: absolute[..<(absolute.lastIndex(of: "/") ?? absolute.endIndex)])
        {
            // A script that cannot be read may name another pid file.
            if FileStatus(file)?.kind != .directory, let script = try LauncherFile.text(file) {
                _ = environment.source(script, file: file)
            }
        }
        let data = ServerConfiguration.parse(FileText.decode(bytes), file: path).configuration
            .dataDirectory
        guard !data.isEmpty else { throw LauncherError("\(path) has no dataDir") }
        let pidFile = environment.pidFile ?? data + "/zookeeper_server.pid"
        switch command {
        case "print-cmd": Program.show(serverWords.joined(separator: " "))
        case "start-foreground":
            throw LauncherError("\(Program.path): \(Container.execute(serverWords))")
        case "stop": try stop(pidFile)
        default:
            if command == "restart" { try stop(pidFile) }
            try start(pidFile, logIn: [environment.logFolder ?? prefix + "/logs", data])
        }
    }

    private var serverWords: [String] { [Program.path, "server", Files.absolute(path)] }

    private func plan() throws -> ContainerPlan {
        do { return try Container.plan([Self.name, "status", Files.absolute(path)]) } catch {
            throw LauncherError(error.messages.joined(separator: "\n"))
        }
    }

    /// Returns the server of either product in the file; after a reboot, another program can have that id.
    private func server(in pidFile: String) throws -> Int32? {
        guard let pid = Int32(try LauncherFile.text(pidFile)?.filter(\.isNumber) ?? "") else {
            return nil
        }
        let words = ProcessTable.arguments(of: pid)
        guard words.dropFirst().first == "server" || words.contains(LocalServer.java),
            let file = words.last
        else { return nil }
        let named = FileStatus(file.hasPrefix("/") ? file : "/proc/\(pid)/cwd/\(file)")
        return named?.isSameFile(as: FileStatus(path)) == true ? pid : nil
    }

    private func start(_ pidFile: String, logIn folders: [String]) throws {
        func fail(_ result: String) -> ExitCode {
            Program.show("Starting zookeeper ... \(result)")
            return ExitCode(ExitStatus.failed.rawValue)
        }
        if let pid = try server(in: pidFile) { throw fail("already running as process \(pid).") }
        let fileSystem = POSIXFileSystem()
        let pidFolder = String(pidFile[..<(pidFile.lastIndex(of: "/") ?? pidFile.startIndex)])
        for folder in [pidFolder, folders[0]] { try? fileSystem.makeDirectory(folder) }
        guard let note = try? Descriptor.open(pidFile, [.write, .create]) else {
            throw fail("FAILED TO WRITE PID")
        }
        defer { Descriptor.close(note) }
        let folder = folders.first { Files.may(.write, $0) } ?? pidFolder
        let log =
            "\(folder)/zookeeper-\(ProcessEnvironment["USER"] ?? "")-server-\(OwnProcess.hostName).out"
        let output = try Descriptor.open(log, [.write, .create, .append])
        defer { Descriptor.close(output) }
        let pid = try Processes.spawn(
            Program.path, Array(serverWords.dropFirst()), [(output, 1), (output, 2)])
        Descriptor.overwrite(note, with: "\(pid)")
        let plan = try? plan()
        // Another server at the same port would answer at once.
        MonotonicClock.sleep(milliseconds: 1000)
        for _ in Attempts(seconds: 20, pause: 100) {
            guard try Processes.collect(pid) == nil else {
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

    private func stop(_ pidFile: String) throws {
        guard try POSIXFileSystem().exists(pidFile) else {
            return Program.show(
                "Stopping zookeeper ... no zookeeper to stop (could not find file \(pidFile))")
        }
        if let pid = try server(in: pidFile) {
            do { try Signal.terminate.send(to: pid) } catch {
                throw LauncherError("process \(pid) cannot be stopped: \(error)")
            }
            guard
                try Attempts(seconds: 30, pause: 50).contains(where: { _ in
                    try server(in: pidFile) == nil
                })
            else {
                throw LauncherError("process \(pid) still runs")
            }
        }
        try POSIXFileSystem().remove(pidFile)
        Program.show("Stopping zookeeper ... STOPPED")
    }
}
