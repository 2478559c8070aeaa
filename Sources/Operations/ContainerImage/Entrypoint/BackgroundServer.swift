// Implements `zkServer.sh start`, `stop` and `restart`, for containers whose own start script
// continues after the server has started, for example with `tail -f`.

import Storage
import SystemCalls

/// The server that a start script runs in the background.
package enum BackgroundServer {
    package enum Start {
        case started
        case alreadyRunning(pid: Int32)
        /// The server has ended; `log` is the file with its output.
        case failed(log: String?)
    }

    package enum Stop {
        case stopped, stillRunning, noneRuns
        /// Only the container engine may stop the container's first process.
        case isFirstProcess
    }

    /// Seconds to wait for the first answer.
    ///
    /// A server that loads for longer keeps running.
    private static let startSecondsMax = 20
    private static let stopSecondsMax = 30

    /// Starts the server with the zoo.cfg at `path`, and waits until it answers.
    package static func start(_ plan: ContainerPlan, _ path: String, program: String) throws
        -> Start
    {
        if let running { return .alreadyRunning(pid: running.pid) }
        let log = logFile()
        for (name, value) in plan.variables { ProcessEnvironment[name] = value }
        let pid = try ContainerProcess.start(program, configuration: path, log: log)
        let pidFile =
            variable("ZOOPIDFILE")
            ?? (plan.storage.first.map { $0 + "/zookeeper_server.pid" }
                ?? "/tmp/zookeeper_server.pid")
        // The file is for scripts that read it. This program finds the server without it.
        try? AtomicFile.write(Array("\(pid)".utf8), to: pidFile, in: POSIXFileSystem())
        for _ in 0..<startSecondsMax * 10 {
            do {
                guard try Processes.collect(pid) == nil else { return .failed(log: log) }
            } catch {
                return .failed(log: log)
            }
            if plan.health.alive(plan.access, milliseconds: 500).isGood { break }
            MonotonicClock.sleep(milliseconds: 100)
        }
        return .started
    }

    /// Stops the server and waits for its end.
    package static func stop() -> Stop {
        guard let running else { return .noneRuns }
        guard running.pid != 1 else { return .isFirstProcess }
        try? Signal.terminate.send(to: running.pid)
        for _ in 0..<stopSecondsMax * 20 where self.running == running {
            MonotonicClock.sleep(milliseconds: 50)
        }
        return self.running == running ? .stillRunning : .stopped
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
        guard Files.may(.write, folder) else { return nil }
        let host = OwnProcess.hostName
        return "\(folder)/zookeeper-\(variable("USER") ?? "")-server-\(host).out"
    }

    private static func variable(_ name: String) -> String? {
        ProcessEnvironment[name].flatMap { $0.isEmpty ? nil : $0 }
    }
}
