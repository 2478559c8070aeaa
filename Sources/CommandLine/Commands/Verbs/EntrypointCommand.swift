import ArgumentParser
import ContainerImage
import InteractiveShell
import ServerDriver
import Storage

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// The verb `aviary entrypoint`, the entry point of the container image.
struct EntrypointCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "entrypoint", abstract: "Start a server, or another command, in a container.",
        discussion: """
            aviary entrypoint [zkServer.sh start-foreground|status|version] | [zkCli.sh …] | [VERB …] | \
            [COMMAND …]

            Without arguments it makes a zoo.cfg from environment variables and runs the server in \
            the foreground. It knows the variables of the official ZooKeeper image and of other \
            images. Documentation/CONTAINER.md lists them.
            """, shouldDisplay: false)

    @Argument(parsing: .captureForPassthrough, help: "The command to start. Default: a server.")
    var words: [String] = []

    func run() async throws {
        if words == ["--help"] || words == ["-h"] { throw CleanExit.helpRequest(self) }
        var plan: ContainerPlan?
        try Program.run(saying: complain) {
            let found = try Container.preparedAsRoot?.get() ?? Container.prepare(words)
            // A background server writes these notes to its own log.
            if case .serve = found.action { show(found) }
            plan = found
        }
        guard let plan else { return }
        try await perform(plan)
    }

    /// Reports an error in the log format that the environment chose, so that log collectors can
    /// parse it.
    private func complain(_ text: String) {
        let options = LogOptions.ofEnvironment()
        guard options.isJSON else { return Program.note("aviary: \(text)") }
        for line in text.split(separator: "\naviary: ") {
            ServerProgram.complain(String(line), of: "entrypoint", options)
        }
    }

    /// Shows which settings came from where, in the format of the server's log.
    private func show(_ plan: ContainerPlan) {
        let options = LogOptions(plan.log)
        let log = ServerLog(name: "entrypoint", options)
        for line in plan.notes {
            if options.isJSON { log.inform(line) } else { Program.show(line) }
        }
    }

    private func perform(_ plan: ContainerPlan) async throws {
        switch plan.action {
        case .serve(let path): try serve(path, plan)
        case .start(let path), .restart(let path):
            guard getpid() != 1 else {
                show(plan)
                return try serve(path, plan)
            }
            if case .restart = plan.action { BackgroundServer.stop() }
            try Program.run(saying: complain) { try BackgroundServer.start(plan, path) }
        case .stop: BackgroundServer.stop()
        case .purge(let count):
            try Program.run(saying: complain) { try purge(plan.storage, keeping: count) }
        case .showVersion:
            Program.show("Apache ZooKeeper, version \(AviaryVersion.serverLine)")
        case .showStatus(let path): try showStatus(path, plan)
        case .shell(let words):
            let code = await Shell.run(arguments: words, version: AviaryVersion.serverLine)
            if code != 0 { throw ExitCode(code) }
        case .verb(let words): try Container.execute([Program.path] + words)
        case .execute(let words): try Container.execute(words)
        }
    }

    private func serve(_ path: String, _ plan: ContainerPlan) throws {
        for (name, value) in plan.variables { unsafe setenv(name, value, 1) }
        let code = ServerProgram.run(
            configurationPath: path, log: LogOptions(plan.log), isEnvironmentExplained: true)
        // The server may fail because another user's server has left files that this user cannot
        // write.
        if code == 3 {
            try Program.run(saying: complain) {
                try ContainerRights.check(plan.storage, files: R_OK | W_OK)
            }
        }
        if code != 0 {
            throw ExitCode(code == 2 ? ExitStatus.inputIsWrong.rawValue : code)
        }
    }

    /// Deletes old snapshots and logs as `zkCleanup.sh` does; a running server is not disturbed.
    private func purge(_ storage: [String], keeping count: Int) throws {
        guard let data = storage.first, let logs = storage.last else { return }
        let removed = try Purge.run(
            DataDirectories(data: data, dataLog: logs), keeping: count, in: POSIXFileSystem())
        for path in removed { Program.show("Removing file: \(path)") }
    }

    /// Prints the status as `zkServer.sh status` does; scripts search for the line `Mode:`.
    private func showStatus(_ path: String, _ plan: ContainerPlan) throws {
        Program.note("ZooKeeper JMX disabled by user request")
        Program.note("Using config: \(path)")
        if case .words(let host, let port) = plan.health {
            Program.show("Client port found: \(port). Client address: \(host). Client SSL: false.")
        }
        guard let mode = plan.health.mode(milliseconds: 2000) else {
            Program.show("Error contacting service. It is probably not running.")
            throw ExitCode(ExitStatus.failed.rawValue)
        }
        Program.show("Mode: \(mode)")
    }
}

extension LogOptions {
    /// Creates the options from the log settings of a container's environment.
    init(_ log: ContainerPlan.Log) { self.init(level: log.level, format: log.format) }
}
