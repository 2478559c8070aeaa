import Foundation
import SystemCalls
import Testing

@testable import ServerHosts
@testable import Takeover

/// Programs that start the old server again as soon as it has ended.
@Suite struct WatchdogTests {
    private static let loop = "zkServer.sh status || zkServer.sh start"

    /// Returns what a takeover says on a host with a service that runs a watchdog.
    private func survey(
        _ properties: String, scripts: [RunningScript] = []
    ) throws -> (problems: [String], loops: [Int32]) {
        let root = NSTemporaryDirectory() + "watch-\(UInt64.random(in: 0 ... .max))"
        defer { try? FileManager.default.removeItem(atPath: root) }
        for folder in ["run/systemd/system", "etc/systemd/system"] {
            try FileManager.default.createDirectory(
                atPath: "\(root)/\(folder)", withIntermediateDirectories: true)
        }
        for (path, text) in [
            ("zoo.cfg", ""), ("watch", "#!/bin/sh\nwhile :; do \(WatchdogTests.loop); done\n"),
            ("etc/systemd/system/zk-watch.service", "[Service]\nExecStart=\(root)/watch\n"),
        ] { try text.write(toFile: "\(root)/\(path)", atomically: false, encoding: .utf8) }
        let host = HostSystem(
            root: root, isRoot: true,
            run: { _, _ in CommandResult(output: properties, errors: "", code: 0) },
            scripts: { scripts }, scriptTimeout: 0)
        let starts = OldStarts(configuration: root + "/zoo.cfg", port: 1, unit: nil, host: host)
        #expect(starts.doubts.count == starts.survey().problems.count + starts.loops().count)
        return (starts.survey().problems, starts.loops().map(\.process.pid))
    }

    @Test(
        arguments: [
            // A loop, and the same between two attempts.
            (
                "UnitFileState=disabled\nActiveState=active\nSubState=running\nMainPID=0",
                "zk-watch.service"
            ),
            (
                "UnitFileState=disabled\nActiveState=activating\nSubState=auto-restart",
                "zk-watch.service"
            ),
            ("UnitFileState=enabled\nActiveState=failed", "zk-watch.service"),
            ("UnitFileState=static\nActiveState=inactive", nil),
            ("UnitFileState=static\nWantedBy=a.service", "zk-watch.service"),
            (
                "UnitFileState=disabled\nActiveState=inactive\nTriggeredBy=zk.timer",
                "zk.timer zk-watch.service"
            ), ("UnitFileState=disabled\nActiveState=inactive\nTriggeredBy=", nil),
            ("UnitFileState=disabled\nActiveState=active\nSubState=exited", nil),
        ] as [(String, String?)]) func `a service that can start the server again is named`(
            properties: String, names: String?
        ) throws
    {
        let found = try survey(properties).problems
        #expect(found.count == (names == nil ? 0 : 1))
        if let names {
            #expect(
                found.first?.contains("type on that host: systemctl disable --now \(names)\n")
                    ?? false)
        }
    }

    private static func script(_ pid: Int32, _ words: String..., group: String = "")
        -> RunningScript
    {
        let name = words[0].split(separator: "/").last.map(String.init) ?? ""
        return RunningScript(
            process: RunningProcess(pid: pid, name: name, words: words, group: pid, session: pid),
            folder: "/", group: group)
    }

    @Test func `a script that has left the server in the background is named`() throws {
        let loop = WatchdogTests.script(7, "sh", "-c", "while :; do \(WatchdogTests.loop); done")
        let scripts = [
            loop, WatchdogTests.script(8, "bash", "/opt/zk/bin/zkServer.sh", "start-foreground"),
            WatchdogTests.script(9, "-bash"), WatchdogTests.script(10, "sh", "-c", "sleep 9"),
        ]
        #expect(try survey("", scripts: scripts).loops == [7])
        #expect(loop.problem.contains("type on that host: kill 7\n"))
        #expect(loop.doubt.hasSuffix("type on that host: kill 7"))
        // The service is named already, and would start it again after a kill.
        var served = loop
        served.group = "zk-watch.service"
        let found = try survey("UnitFileState=enabled", scripts: [served])
        #expect(found.loops.isEmpty && found.problems.count == 1)
    }

    @Test(.enabled(if: FileManager.default.fileExists(atPath: "/proc/self/stat"), "needs /proc"))
    func `running scripts are found`() throws {
        let script = "while :; do sleep 0.1; done"
        let pid = try Processes.spawn("/bin/sh", ["-c", script], [])
        defer { kill(pid, SIGKILL) }
        let found = RunningScript.all.first { $0.process.pid == pid }
        #expect(found?.process.words.last == script)
        #expect(found?.folder == FileManager.default.currentDirectoryPath)
    }
}
