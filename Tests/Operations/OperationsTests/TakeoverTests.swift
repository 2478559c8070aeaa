import Foundation
import ServerProbes
import SystemCalls
import Testing

@testable import ServerHosts
@testable import Takeover

@Test(arguments: [
    ("java -cp x org.apache.zookeeper.server.quorum.QuorumPeerMain /etc/zoo.cfg", "/etc/zoo.cfg"),
    ("/usr/bin/aviary server /etc/zoo.cfg", "/etc/zoo.cfg"),
    ("/usr/bin/aviary status /etc/zoo.cfg", nil),
    ("vi /etc/zoo.cfg", nil),
    ("", nil),
])
func `a server is found by its command line`(line: String, file: String?) {
    #expect(LocalServer.configuration(in: line.split(separator: " ").map(String.init)) == file)
}

/// What a person reads who replaces each server by hand.
@Suite struct ServerReplacementTests {
    private static let program = InstalledProgram.Choice(
        own: "/home/a/aviary", path: "/usr/local/bin/aviary",
        installation: "install -m 755 /home/a/aviary /usr/local/bin/aviary")

    /// No system gives a process such a number.
    private static let pid: Int32 = 2_000_000_000

    /// A server of Apache ZooKeeper, or of Aviary after a takeover.
    private static func server(_ unit: String? = nil, _ words: String...) -> ReplacedServer {
        let image = ProcessImage(
            words: words + ["server", "/my data/50%.cfg"],
            environment: ["_JAVA_OPTIONS=-Djute.maxbuffer=4000000"],
            directory: "/my data", output: "/my data/out", user: 4711, group: 4712,
            openFilesMax: 70000)
        return ReplacedServer(
            LocalServer(
                pid: ServerReplacementTests.pid, configuration: "/my data/50%.cfg", unit: unit),
            port: 2181,
            image: image, program: program)
    }

    /// Lets a shell run a line, with a function that prints its words in place of each program.
    private func ran(_ line: String) throws -> [String] {
        let process = Process()
        let pipe = Pipe()
        process.executableURL = URL(filePath: "/bin/sh")
        let stubs = ["systemctl", "setsid", "install", "kill", "env", "mkdir", "rm"].map {
            "\($0)() { printf '%s|' \($0) \"$@\"; }\n"
        }
        process.arguments = ["-c", stubs.joined() + "cd() { :; }\n" + line + "\nwait"]
        process.standardOutput = pipe
        try process.run()
        let output = pipe.fileHandleForReading.readDataToEndOfFile()
        process.waitUntilExit()
        #expect(process.terminationStatus == 0, "\(line)")
        return String(decoding: output, as: UTF8.self)
            .split(separator: "|", omittingEmptySubsequences: false).dropLast().map(String.init)
    }

    /// Lets a shell run the line that writes the unit, and returns the lines of the unit and its private file.
    private func unit(_ line: String, name: String = "zookeeper.service") throws -> [String] {
        let path = NSTemporaryDirectory() + "unit-\(UInt64.random(in: 0 ... .max))"
        defer { try? FileManager.default.removeItem(atPath: path) }
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        _ = try ran(
            "aviary() { :; }\n" + line.replacing("/etc/systemd/system/\(name).d", with: path))
        func lines(_ file: String) throws -> [String] {
            try String(contentsOfFile: file, encoding: .utf8).split(separator: "\n").map(
                String.init)
        }
        let (unit, file) = (
            try lines(path + "/~aviary-takeover.conf"), path + "/aviary-takeover.env"
        )
        #expect(!unit.joined().contains("-D"))
        guard unit.contains("EnvironmentFile=" + file) else { return unit }
        let mode = try FileManager.default.attributesOfItem(atPath: file)[.posixPermissions]
        #expect(mode as? Int == 0o600)
        return try unit + lines(file)
    }

    @Test func `the unit of the old server runs the new one`() throws {
        var old = ServerReplacementTests.server(
            "zookeeper.service", "java", "-Dzookeeper.skipACL=yes")
        old.hasSystemd = true
        old.formerUnits = ["zookeeper.service", "zk@old.service"]
        old.dependants = ["kafka.service"]
        let words = ServerReplacement(toAviary: old)
        #expect(words.typist == "root" && words.notes.isEmpty && words.lines.count == 5)
        #expect(
            try ran(words.lines[0]) == [
                "install", "-m", "755", "/home/a/aviary", "/usr/local/bin/aviary",
            ])
        #expect(try unit(words.lines[1], name: "zk@old.service").last == "ConditionPathExists=!/")
        let unit = try unit(words.lines[2])
        #expect(unit.contains("User=4711") && unit.contains("Group=4712"))
        #expect(unit.contains("WorkingDirectory=-/my data") && unit.contains("LimitNOFILE=70000"))
        #expect(unit.contains("ExecStart=/usr/local/bin/aviary server \"/my data/50%%.cfg\""))
        #expect(
            unit.contains(
                "AVIARY_JVMFLAGS=\"-Dzookeeper.skipACL=yes -Djute.maxbuffer=4000000\""))
        let stop = ["systemctl", "stop", "--job-mode=ignore-dependencies"]
        #expect(try ran(words.lines[3]) == stop + ["zookeeper.service"])
        #expect(
            words.lines[4]
                == "systemctl daemon-reload && systemctl start zookeeper.service kafka.service")
        // An earlier release has written a unit of its own, which knows the way back.
        var new = ServerReplacementTests.server("aviary-2181.service", "aviary")
        new.formerUnits = ServerUnit.formers(in: "Conflicts=zookeeper.service zk@old.service\n")
        let back = ServerReplacement(toApache: new).lines
        #expect(try ran(back[0]) == stop + ["aviary-2181.service"])
        #expect(
            back.dropFirst() == [
                "systemctl disable aviary-2181.service", "systemctl enable 'zk@old.service'",
                "systemctl enable --now zookeeper.service",
            ])
    }

    @Test func `a server without a unit gets one`() {
        var old = ServerReplacementTests.server(nil, "java")
        old.hasSystemd = true
        let lines = ServerReplacement(toAviary: old).lines
        #expect(lines[1].hasSuffix(" >/etc/systemd/system/aviary-2181.service"))
        #expect(lines.last == "systemctl enable --now aviary-2181.service")
    }

    @Test(.enabled(if: OwnMachine.isLinux, "needs /proc"))
    func `the line that stops a service waits for its server`() throws {
        // The script of a service from /etc/init.d can do nothing, and say that it has ended the server.
        var old = ServerReplacementTests.server("zookeeper.service", "java")
        old.server.pid = UnitTakeoverTests.server()
        let shell = try Process.run(
            URL(filePath: "/bin/sh"), arguments: ["-c", "systemctl() { :; }\n\(old.end)"])
        shell.waitUntilExit()
        #expect(!EndingProcess(old.server.pid).isRunning)
    }

    @Test func `without systemd a server leaves the terminal`() throws {
        let old = ServerReplacementTests.server(nil, "java")
        let words = ServerReplacement(toAviary: old)
        #expect(words.typist == "root" && words.lines.count == 3)
        #expect(words.notes.last?.contains("let a script run the last command") ?? false)
        #expect(words.lines[1].hasPrefix("kill 2000000000 && while "))
        let target = " </dev/null >>'/my data/out' 2>&1 &"
        #expect(words.lines[2].hasSuffix(target))
        #expect(
            try ran(String(words.lines[2].dropLast(target.count))) == [
                "setsid", "env", "AVIARY_JVMFLAGS=-Djute.maxbuffer=4000000", "setpriv",
                "--reuid=4711", "--regid=4712", "--clear-groups", "/usr/local/bin/aviary", "server",
                "/my data/50%.cfg",
            ])
        var new = ServerReplacementTests.server(nil, "aviary")
        new.withdrawals = ["sed"]
        let back = ServerReplacement(toApache: new)
        #expect(back.lines[1] == "sed" && back.lines.count == 3 && back.notes.count == 1)
        #expect(try ran(back.lines[2]).suffix(3) == ["zkServer.sh", "start", "/my data/50%.cfg"])
        new.isTakenOver = true
        #expect(ServerReplacement(toApache: new).lines.isEmpty)
    }

    @Test func `a server that cannot be seen has the usual names`() throws {
        let words = ServerReplacement(at: 2181, by: .aviary)
        let unit = try unit("user=zk file=/zoo.cfg flags='-Da=1 -Db=2'\n" + words.lines[1])
        #expect(unit.contains("User=zk"))
        #expect(unit.contains("AVIARY_JVMFLAGS='-Da=1 -Db=2'"))
        #expect(unit.contains { $0.hasPrefix("ExecStart=") && $0.hasSuffix(" server /zoo.cfg") })
        let back = try ran(ServerReplacement(at: 2181, by: .apache).lines[0])
        #expect(back.first == "rm" && back.suffix(3) == ["systemctl", "start", "zookeeper"])
        #expect(words.lines.last?.hasSuffix(" && systemctl start zookeeper") ?? false)
    }
}
