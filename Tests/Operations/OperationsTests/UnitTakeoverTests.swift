import Foundation
import Messages
import Specs
import SystemCalls
import Testing

@testable import ServerHosts
@testable import Takeover

/// How the program of a systemd unit is exchanged, with a `systemctl` of the test.
@Suite struct UnitTakeoverTests {
    private static let hasProcesses = FileManager.default.fileExists(atPath: "/proc/self/stat")

    /// The folder of a host with systemd.
    private static func host() throws -> String {
        let root = NSTemporaryDirectory() + "host-\(UInt64.random(in: 0 ... .max))"
        try FileManager.default.createDirectory(
            atPath: root + "/run/systemd/system", withIntermediateDirectories: true)
        return root
    }

    /// Starts a program that needs a moment to end; returns its process.
    ///
    /// Foundation's `Process` would pass on the signals that this thread blocks.
    static func server() -> Int32 {
        let pipe = Pipe()
        let script = "trap 'sleep 0.2; exit' TERM; echo; while :; do sleep 0.05; done"
        let output = pipe.fileHandleForWriting.fileDescriptor
        guard let pid = try? Processes.spawn("/bin/sh", ["-c", script], [(output, 1)]) else {
            preconditionFailure("/bin/sh cannot be started")
        }
        // It can catch the signal now.
        _ = pipe.fileHandleForReading.readData(ofLength: 1)
        return pid
    }

    @Test(.enabled(if: hasProcesses, "needs /proc"), arguments: [false, true])
    func `a server that outlives the stop of its unit ends before the next one starts`(
        isWayBack: Bool
    ) throws {
        let root = try UnitTakeoverTests.host()
        defer { try? FileManager.default.removeItem(atPath: root) }
        let pid = UnitTakeoverTests.server()
        var seen: [String] = []
        let host = HostSystem(root: root, isRoot: true) { words, _ in
            seen.append("\(words[1]) \(EndingProcess(pid).isRunning)")
            return CommandResult(output: "", errors: "", code: 0)
        }
        let unit = UnitTakeover(unit: "zk.service", host: host)
        if isWayBack {
            try unit.restore(ending: pid)
        } else {
            try unit.start("a", after: nil, ending: pid)
        }
        #expect(seen == ["stop true", "daemon-reload false", "reset-failed false", "start false"])
        #expect(unit.dropIn == (isWayBack ? nil : "a"))
    }

    @Test(arguments: [nil, "an earlier release"], ["stop", "daemon-reload", "start"])
    func `a unit does not keep the new program after an error`(
        former: String?, failing: String
    ) throws {
        let root = try UnitTakeoverTests.host()
        defer { try? FileManager.default.removeItem(atPath: root) }
        var isFailing = false
        let host = HostSystem(root: root, isRoot: true) { words, _ in
            CommandResult(output: "", errors: "", code: isFailing && words[1] == failing ? 1 : 0)
        }
        let unit = UnitTakeover(unit: "zk.service", host: host)
        if let former { try unit.prepare(former) }
        isFailing = true
        #expect(throws: LauncherError.self) { try unit.start("new", after: former) }
        #expect(unit.dropIn == former)
    }
}
