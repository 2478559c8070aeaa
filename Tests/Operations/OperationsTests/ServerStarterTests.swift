import Storage
import Testing

@testable import ServerHosts
@testable import Takeover

/// Which parents of a server `aviary takeover --services` takes for a danger.
@Suite struct ServerStarterTests {
    /// A server in process 9, which a shell without a terminal has started.
    private static let server = RunningProcess(pid: 9, name: "java", group: 5, session: 5)

    private static func process(
        _ pid: Int32, _ line: String, group: Int32 = 5, session: Int32 = 5, terminal: Int32 = 0,
        foreground: Int32 = -1
    ) -> RunningProcess {
        let words = line.split(separator: " ").map(String.init)
        let name = words[0].split(separator: "/").last.map(String.init) ?? ""
        return RunningProcess(
            pid: pid, name: name, words: words, group: group, session: session, terminal: terminal,
            foreground: foreground)
    }

    @Test(arguments: [
        [], ["systemd --user"], ["zkServer.sh start-foreground"], ["sshd: zk@notty"],
        ["sudo -u zk java"],
        ["bash /opt/zk/bin/zkServer.sh start-foreground", "su - zk -c x", "cron -f"],
        // Another takeover has just started it.
        ["aviary-130-1-2 host-service"],
    ]) func `the usual ways to start a server are no danger`(parents: [String]) {
        let line = parents.enumerated().map { number, line in
            ServerStarterTests.process(Int32(8 - number), line.replacing("sshd:", with: "sshd"))
        }
        #expect(ServerStarter([ServerStarterTests.server] + line) == .nothing)
    }

    @Test func `a script that still runs is named with all that it has started`() {
        let loop = ServerStarterTests.process(7, "sh -c while\u{1b}:;do\n/opt/run;done")
        let line = [
            ServerStarterTests.server, ServerStarterTests.process(8, "bash /opt/run"), loop,
            ServerStarterTests.process(6, "cron -f"), ServerStarterTests.process(5, "python3 x"),
        ]
        let starter = ServerStarter(line)
        #expect(starter == .parents([loop, line[1]]))
        let problem = starter.problem ?? ""
        #expect(problem.hasPrefix("process 7 (sh -c while :;do /opt/run;done) has started it"))
        #expect(problem.contains("type on that host: kill 7 8\n"))
        #expect(starter.advice?.hasSuffix(": kill 7 8") ?? false)
        #expect(ServerStarter.nothing.problem == nil && ServerStarter.nothing.advice == nil)
    }

    @Test func `another program than a shell is named, and not killed`() {
        let line = [
            ServerStarterTests.server, ServerStarterTests.process(8, "sh x"),
            ServerStarterTests.process(7, "python3 y"),
            ServerStarterTests.process(6, "gnome-shell"),
        ]
        let starter = ServerStarter(line)
        #expect(starter == .parents([line[2], line[1]]))
        #expect(starter.problem?.contains("stop that program first") ?? false)
        // The kernel gives a script its own name.
        var script = line[1]
        script.name = "keep"
        #expect(script.isShell && !line[2].isShell)
    }

    @Test func `a supervisor is found behind a script`() {
        let line = [
            ServerStarterTests.server, ServerStarterTests.process(8, "sh /opt/run"),
            ServerStarterTests.process(7, "supervisord"),
        ]
        #expect(ServerStarter(line) == .program("supervisord (process 7)"))
        #expect(
            ServerStarter(Array(line.dropLast()), group: "zk.service", main: 8)
                == .program("sh in the systemd unit zk.service"))
    }

    @Test func `a shell in a terminal gives each command a process group`() {
        func starter(shell: Int32, server: Int32, session: Int32 = 5, foreground: Int32)
            -> ServerStarter
        {
            let java = RunningProcess(
                pid: 9, name: "java", group: server, session: session, terminal: 1,
                foreground: foreground)
            return ServerStarter([
                java,
                ServerStarterTests.process(
                    8, "bash", group: shell, terminal: 1, foreground: foreground),
            ])
        }
        // With & at its end, and without.
        #expect(starter(shell: 8, server: 9, foreground: 8) == .nothing)
        let waiting = starter(shell: 8, server: 9, foreground: 9)
        guard case .terminal(let shell) = waiting else {
            Issue.record("\(waiting)")
            return
        }
        #expect(shell.pid == 8 && waiting.problem == nil)
        // A loop in the background, and a script that uses setsid.
        #expect(starter(shell: 8, server: 8, foreground: 5).problem != nil)
        #expect(starter(shell: 8, server: 9, session: 9, foreground: 8).problem != nil)
    }

    @Test func `only the script of the boot itself ends with its server`() {
        func starter(_ pid: Int32) -> ServerStarter {
            ServerStarter([ServerStarterTests.server, ServerStarterTests.process(pid, "rc.local")])
        }
        #expect(starter(5) == .nothing && starter(6).problem != nil)
    }

    @Test func `a process is read from the line of the kernel`() {
        let text = "4711 (a) S (b c) S 1 4710 4709 34817 4708 4194304 0\n"
        let process = ProcessLine(text).flatMap { RunningProcess($0, words: ["x"]) }
        #expect(
            process
                == RunningProcess(
                    pid: 4711, name: "a) S (b c", words: ["x"], parent: 1, group: 4710,
                    session: 4709,
                    terminal: 34817, foreground: 4708))
        for damaged in ["7 (a) S 1 2", "7 (a) S 1 2 3 4 99999999999"] {
            #expect(ProcessLine(damaged).flatMap { RunningProcess($0, words: []) } == nil)
        }
    }
}
