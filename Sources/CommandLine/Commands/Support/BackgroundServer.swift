// Implements `zkServer.sh start`, `stop` and `restart`, for containers whose own start script
// continues after the server has started, for example with `tail -f`.

import ArgumentParser
import ContainerImage
import Storage

#if canImport(Darwin)
    import Darwin
#elseif canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#endif

/// The server that a start script runs in the background.
enum BackgroundServer {
    /// Seconds to wait for the first answer.
    ///
    /// A server that loads for longer keeps running.
    private static let startSecondsMax = 20
    private static let stopSecondsMax = 30

    /// Starts the server and waits until it answers; prints the words of ZooKeeper's script.
    static func start(_ plan: ContainerPlan, _ path: String) throws {
        Program.note("ZooKeeper JMX disabled by user request")
        Program.note("Using config: \(path)")
        if let running {
            Program.show("Starting zookeeper ... already running as process \(running.pid).")
            throw ExitCode(ExitStatus.failed.rawValue)
        }
        let log = logFile()
        for (name, value) in plan.variables { unsafe setenv(name, value, 1) }
        let pid = try ContainerProcess.start(Program.path, configuration: path, log: log)
        let pidFile =
            variable("ZOOPIDFILE")
            ?? (plan.storage.first.map { $0 + "/zookeeper_server.pid" }
                ?? "/tmp/zookeeper_server.pid")
        // The file is for scripts that read it. This program finds the server without it.
        try? AtomicFile.write(Array("\(pid)".utf8), to: pidFile, in: POSIXFileSystem())
        for _ in 0..<startSecondsMax * 10 {
            var status: CInt = 0
            guard unsafe waitpid(pid, &status, WNOHANG) == 0 else {
                Program.show("Starting zookeeper ... FAILED TO START")
                if let log { Program.note("aviary: the log \(log) has the reason: cat \(log)") }
                throw ExitCode(ExitStatus.failed.rawValue)
            }
            if plan.health.alive(milliseconds: 500).isGood { break }
            usleep(100_000)
        }
        Program.show("Starting zookeeper ... STARTED")
    }

    /// Stops the server and waits for its end.
    ///
    /// If the server is the container's first process, only the container engine may stop it.
    static func stop() {
        guard let running, running.pid != 1 else {
            let reason = running == nil ? "none runs" : "'docker stop' ends this container's server"
            return Program.show("Stopping zookeeper ... no zookeeper to stop (\(reason))")
        }
        kill(running.pid, SIGTERM)
        for _ in 0..<stopSecondsMax * 20 where self.running == running { usleep(50_000) }
        Program.show(
            "Stopping zookeeper ... \(self.running == running ? "STILL RUNNING" : "STOPPED")")
    }

    /// The server's process; nil if it does not run.
    ///
    /// An ended process has no command line any more, even if its parent has not collected it yet.
    private static var running: ContainerProcess? {
        ContainerProcess.server(in: Container.situation([]))
    }

    /// Returns the file that ZooKeeper's script would write the server's output to; nil if the
    /// folder is not writable.
    private static func logFile() -> String? {
        let folder = variable("ZOO_LOG_DIR") ?? "/logs"
        try? POSIXFileSystem().makeDirectory(folder)
        guard unsafe access(folder, W_OK) == 0 else { return nil }
        let host = Container.situation([]).hostName
        return "\(folder)/zookeeper-\(variable("USER") ?? "")-server-\(host).out"
    }

    private static func variable(_ name: String) -> String? {
        unsafe getenv(name).map { unsafe String(cString: $0) }.flatMap { $0.isEmpty ? nil : $0 }
    }
}
