// Rolls of servers that another tool starts: the command, the signs of a restart, and the lock.

import AviaryRecords
import Foundation
import Messages
import ServerHosts
import SystemCalls
import Testing

@testable import EnsemblePlan
@testable import Ensembles
@testable import Runtimes
@testable import ServerProbes
@testable import Specs

private func figures(_ lines: String...) -> ProcessFigures {
    ProcessFigures(
        ServerFigures(lines.map { $0.replacing(" ", with: "\t") }.joined(separator: "\n")))
}

private func temporary(_ name: String) -> String {
    NSTemporaryDirectory() + "aviary-\(name)-\(UInt64.random(in: 0 ... .max))"
}

@Test func `a counter that only grows proves a new process when it is smaller`() {
    let before = figures("zk_bytes_received_count 900", "zk_looking_count 2", "zk_uptime 60000")
    #expect(figures("zk_bytes_received_count 40", "zk_looking_count 2") < before)
    #expect(figures("zk_bytes_received_count 2000", "zk_looking_count 1") < before)
    #expect(!(figures("zk_bytes_received_count 900", "zk_looking_count 3") < before))
    // Missing numbers, before or after, prove nothing.
    #expect(!(figures() < before) && !(before < figures()))
    // The uptime of an Apache ZooKeeper server begins with each leader, that of an Aviary server
    // with its process.
    #expect(!(figures("zk_uptime 10") < before))
    let ours = figures("zk_version 3.9.5-aviary-0.1", "zk_uptime 60000")
    #expect(figures("zk_version 3.9.5-aviary-0.1", "zk_uptime 10") < ours)
    #expect(!(figures("zk_version 3.9.5-aviary-0.1", "zk_uptime 60001") < ours))
}

@Test func `a shell command gets its variables, and both of its outputs are kept`() {
    // HOME is already in the environment, with another value.
    let result = ShellCommand.run(
        #"echo "$AVIARY_ID at $AVIARY_HOST in $HOME"; echo no >&2; read line || exit 3"#,
        ["AVIARY_ID=2", "AVIARY_HOST=it's a=host", "HOME=/of/nobody"], holding: -1, seconds: 20
    ) {}
    #expect(result.code == 3 && result.output == "2 at it's a=host in /of/nobody\nno\n")
}

@Test func `a command that takes too long is killed with all that it has started`() throws {
    let path = temporary("ended")
    defer { try? FileManager.default.removeItem(atPath: path) }
    let command = "(while sleep 0.1; do echo >> \(path); done) & echo so far; sleep 100"
    func size() -> Int { FileManager.default.contents(atPath: path)?.count ?? 0 }
    var output = ""
    var ticks = 0
    // On a busy machine, the command may not have begun after the shorter times.
    for seconds in [0.5, 5, 20] where output.isEmpty || ticks < 2 || size() == 0 {
        let begun = MonotonicClock.seconds()
        ticks = 0
        let result = ShellCommand.run(command, [], holding: -1, seconds: seconds) { ticks += 1 }
        #expect(result.code == 124)
        #expect(MonotonicClock.seconds() - begun < 60)
        output = result.output
    }
    #expect(output == "so far\n" && ticks > 1 && size() > 0)
    // The loop in the background writes no more. A killed process may need a moment to end.
    let isOver = (0..<20).contains { _ in
        let before = size()
        MonotonicClock.sleep(milliseconds: 1000)
        return size() == before
    }
    #expect(isOver)
}

@Test func `a second roll waits, but not for servers that a command leaves running`()
    throws
{
    let home = temporary("home")
    defer { try? FileManager.default.removeItem(atPath: home) }
    var left: Int32?
    let orders = EnsembleSpec.local(name: "orders", count: 3)
    do {
        let lock = try RollLock(orders, in: home, seconds: 1) {}
        // The same servers can have another name in another file.
        let alias = EnsembleSpec.local(name: "alias", count: 3)
        #expect(throws: LauncherError.self) {
            _ = try RollLock(alias, in: home, seconds: 0.2) {}
        }
        let others = EnsembleSpec.local(name: "orders", count: 3, portBase: 5000)
        _ = try RollLock(others, in: home, seconds: 0.2) {}
        let result = ShellCommand.run(
            "sleep 60 >/dev/null 2>&1 & echo $!", [], holding: lock.descriptor, seconds: 20
        ) {}
        left = Int32(result.output.filter(\.isNumber))
        #expect(result.code == 0)
    }
    let server = try #require(left)
    defer { kill(server, SIGKILL) }
    #expect(kill(server, 0) == 0)
    // Another test may start a program now. That has the lock too, until it is a process of its own.
    _ = try RollLock(orders, in: home, seconds: 20) {}
}

@Test func `an external roll restarts the named servers, or all`() throws {
    let spec = EnsembleSpec.local(name: "orders", count: 3)
    func roll(_ ids: [Int]) throws -> [Int] {
        try ExternalRoll(spec, ids, by: OperatorRestarter(), seconds: 1, home: EnsembleHome("/tmp"))
        { _ in Remedy(.roll) }
        .left
    }
    #expect(try roll([]) == [1, 2, 3])
    #expect(try roll([3, 1, 3]) == [1, 3])
    #expect(throws: LauncherError.self) { try roll([1, 4]) }
}

@Test func `contradictory answers of servers end a plan, and cause no crash`() {
    // There is no voter, and a server that is not a member claims to lead. After it is stopped, no
    // server is left that could lead.
    let committed = members([], observers: [1], version: 7)
    var view = running(committed, leader: 0)
    view.servers.append(
        ObservedServer(
            id: ServerID(2), isRunning: true, mode: .leader, isSynced: true, files: .former))
    view.confirmedVersion = 7
    let plan = ChangePlan.make(view, goal(members([1])))
    #expect(plan?.obstacle?.advice.plainText.contains("aviary cli") ?? false)
    #expect(words(plan).last == "await-quorum")
}
