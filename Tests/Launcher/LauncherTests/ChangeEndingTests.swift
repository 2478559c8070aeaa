// How a failed change ends: its messages, and how the operator abandons it.

import AviaryRecords
import Formats
import Foundation
import Messages
import SystemCalls
import Testing

@testable import EnsemblePlan
@testable import Ensembles
@testable import Runtimes
@testable import ServerHosts
@testable import ServerProbes
@testable import Specs

private func entry(_ key: String, _ value: String) -> ConfigEntry {
    ConfigEntry(key: key, value: value)
}

@Test func `the test client counts the wait before the first and after the last write`() {
    var timeline = ProbeTimeline(at: 10)
    timeline.succeeded(at: 10.5)
    timeline.succeeded(at: 10.6)
    #expect(timeline.result.longestGap == 0.5)
    timeline.failed(isSessionLost: false)
    timeline.end(at: 11.35)
    #expect(abs(timeline.result.longestGap - 0.75) < 1e-9)
    #expect(timeline.result.writes == 2 && timeline.result.failures == 1)
    // A write in progress at the end has kept its client waiting until it was done.
    timeline.succeeded(at: 12.6)
    #expect(timeline.result.longestGap == 2)
    // The step that began during the longest pause explains it, also if another one has begun since.
    var stepwise = ProbeTimeline(at: 0)
    stepwise.succeeded(at: 0.1)
    stepwise.began("restart server 3")
    stepwise.began("wait for a leader")
    stepwise.succeeded(at: 0.5)
    stepwise.succeeded(at: 0.7)
    #expect(stepwise.result.longestGapStep == "restart server 3")
    #expect(stepwise.result.summary.hasSuffix("Longest pause: 400 ms (restart server 3)."))
    var silent = ProbeTimeline(at: 1)
    silent.end(at: 4)
    #expect(silent.result.longestGap == 3 && silent.isOver)
}

@Test func `the pause since Aviary leads is reported beside the longest one`() {
    var timeline = ProbeTimeline(at: 0)
    timeline.succeeded(at: 0.1)
    #expect(timeline.result.longestGapLedByAviary == nil)
    // The old leader stops, and the new one leads 0.75 s later.
    timeline.aviaryLeads(at: 1)
    timeline.succeeded(at: 1.125)
    timeline.succeeded(at: 1.375)
    // Later leaders change nothing.
    timeline.aviaryLeads(at: 1.5)
    timeline.end(at: 1.5)
    #expect(timeline.result.longestGapLedByAviary == 0.25)
    #expect(
        timeline.result.summary.hasSuffix("Longest pause: 1025 ms; since Aviary leads: 250 ms."))
}

@Test func `a task with its own thread stays there after each wait`() async {
    let thread = OwnThread("measure")
    let names = await Task(executorPreference: thread) {
        var names = [OwnThread.current]
        await thread.sleep(milliseconds: 1)
        names.append(OwnThread.current)
        return names
    }.value
    #expect(names == ["measure", "measure"])
    #expect(OwnThread.current == nil)
}

@Test func `messages use the singular for a single thing`() {
    var report = ProbeReport()
    report.writes = 1
    #expect(
        report.summary
            == "Test client during the change: 1 write succeeded. Longest pause: 0 ms."
    )
    report.failures = 1
    report.sessionsLost = 1
    report.longestGap = 0.146
    #expect(
        report.summary
            == "Test client during the change: 1 write succeeded, 1 lost its connection, "
            + "1 session expired. Longest pause: 146 ms.")
    #expect(2.counted("step") == "2 steps" && 1.counted("step") == "1 step")
}

@Test func `a process ends with a status or by a signal`() {
    #expect(ProcessEnding(waitStatus: 0x100).text == "with exit status 1")
    #expect(ProcessEnding(waitStatus: 0x4100).text == "with exit status 65")
    #expect(ProcessEnding(waitStatus: 9).text.hasPrefix("by signal 9"))
    #expect(ProcessEnding(waitStatus: 0x8b) == .killed(signal: 11))
}

@Test func `the reason for a missing server comes from its last start`() throws {
    let home = NSTemporaryDirectory() + "aviary-words-\(UInt64.random(in: 0 ... .max))"
    defer { try? FileManager.default.removeItem(atPath: home) }
    let spec = EnsembleSpec.local(name: "made", count: 1)
    let server = ServerFolder(spec.servers[0], of: spec, in: home)
    try FileManager.default.createDirectory(
        atPath: server.path, withIntermediateDirectories: true)
    try "an old line - ERROR - the disk is full\n".write(
        toFile: server.logPath, atomically: false, encoding: .utf8)
    #expect(MergedLog.reason(of: server).plainText.contains("the disk is full"))
    try server.markLog()
    #expect(MergedLog.reason(of: server) == "it has said nothing since it was started")
    let log = try #require(FileHandle(forWritingAtPath: server.logPath))
    try log.seekToEnd()
    try log.write(contentsOf: Data("cat: server: No such file or directory\ntickTime=2\n".utf8))
    #expect(MergedLog.reason(of: server) == "cat: server: No such file or directory")
    #expect(
        server.account(of: "/bin/cat")
            == "/bin/cat ended: cat: server: No such file or directory")
    try "cut off - WARN - a new log\n".write(
        toFile: server.logPath, atomically: false, encoding: .utf8)
    #expect(MergedLog.reason(of: server).plainText.contains("a new log"))
}

@Test func `an abandoned change lists what was desired but not done`() {
    let record = EnsembleSpec.local(name: "made", count: 3)
    var wanted = EnsembleSpec.local(name: "made", count: 4)
    wanted.servers.remove(at: 0)
    for place in wanted.servers.indices { wanted.servers[place].binary = "/new" }
    let result = ChangeAbandonment(
        record: record, wanted: wanted, committed: members([1, 2, 3]),
        seen: [2: ChangeAbandonment.Seen(isAsWanted: true)])
    #expect(result.strays == [])
    #expect(result.spec.servers.map(\.id) == [1, 2, 3])
    #expect(result.spec.servers.map(\.binary) == [nil, "/new", nil])
    #expect(
        result.givenUp.text
            == "server 4 joins as participant; server 1 leaves; server 3: binary /new"
    )
    #expect(result.kept.text == "server 2: binary /new")
}

@Test func `a started server without membership is named, even without a leader`() {
    let record = EnsembleSpec.local(name: "made", count: 4)
    let seen = [4: ChangeAbandonment.Seen(files: .joiner)]
    for committed in [members([1, 2, 3]), nil] {
        let result = ChangeAbandonment(
            record: record, wanted: record, committed: committed, seen: seen)
        #expect(result.strays == [4])
        #expect(result.spec.servers.map(\.id) == [1, 2, 3])
        #expect(result.givenUp.text == "server 4 joins as participant")
        #expect(result.kept == [])
    }
}

@Test func `after half a change of settings, every server keeps the settings it runs with`() {
    var record = EnsembleSpec.local(name: "made", count: 3)
    record.config = [entry("a", "1"), entry("b", "1"), entry("c", "1")]
    var wanted = record
    wanted.config = [entry("a", "1"), entry("b", "2")]
    wanted.servers[1].config = [entry("d", "4")]
    let result = ChangeAbandonment(
        record: record, wanted: wanted, committed: nil,
        seen: [
            1: ChangeAbandonment.Seen(isAsWanted: true),
            2: ChangeAbandonment.Seen(isAsWanted: true), 3: ChangeAbandonment.Seen(),
        ])
    #expect(result.spec.config == [entry("a", "1")])
    #expect(result.spec.servers[0].config == [entry("b", "2")])
    #expect(result.spec.servers[1].config == [entry("b", "2"), entry("d", "4")])
    #expect(result.spec.servers[2].config == [entry("b", "1"), entry("c", "1")])
    #expect(result.givenUp.text == "server 3: b 1 → 2; server 3: c 1 → unset")
    let all = record.adoptingSettings(of: wanted, for: [1, 2, 3])
    #expect(all == wanted)
    #expect(record.adoptingSettings(of: wanted, for: []) == record)
}

@Test func `the record follows the committed configuration, and on request its groups`() {
    var spec = EnsembleSpec.local(name: "made", count: 2)
    spec.servers[0].group = 7
    var committed = members([1], observers: [2])
    let groups = Membership(
        version: 0, members: committed.members, groups: [1: [ServerID(1)], 2: [ServerID(2)]],
        weights: [ServerID(2): 3],
        isHierarchical: true)
    let hasMoved = spec.adoptPlaces(of: groups, groups: true)
    #expect(hasMoved)
    #expect(spec.servers.map(\.group) == [1, 2] && spec.servers.map(\.weight) == [nil, 3])
    #expect(spec.servers[1].isObserver && spec.servers[1].ports.quorum == 2889)
    committed.version = 9
    let hasMovedAgain = spec.adoptPlaces(of: committed)
    #expect(!hasMovedAgain)
    #expect(spec.servers[0].group == 1)
}

@Test func `the desired state is saved at the first step, and the old one can return`() throws {
    let home = NSTemporaryDirectory() + "aviary-desired-\(UInt64.random(in: 0 ... .max))"
    defer { try? FileManager.default.removeItem(atPath: home) }
    let folder = EnsembleHome(home).folder("made")
    try folder.store.update { $0.spec = EnsembleSpec.local(name: "made", count: 3) }
    try folder.store.update { $0.credential = .random() }
    var desired = try DesiredState(folder)
    for mark in ["a", "b"] {
        let before = try folder.state.wanted
        try desired.roll([1], binary: nil, mark: mark)
        let store = try FolderStore(folder, to: desired.spec, holding: nil) { _ in }
        try store.begin()
        #expect(try folder.state.wanted == before)
        #expect(store.leftover.plainText.contains("an earlier change") == (before != nil))
        try store.saveDesired()
        #expect(try folder.state.wanted?.servers[0].rollMark == mark)
        #expect(store.leftover.plainText.contains("this change stay on record"))
        try store.dropDesired()
        #expect(try folder.state.wanted == before)
        store.end()
        try folder.store.update { $0.wanted = desired.spec }
    }
}

@Test func `a change that was interrupted after its last step is complete and forgotten`() throws {
    let home = NSTemporaryDirectory() + "aviary-done-\(UInt64.random(in: 0 ... .max))"
    defer { try? FileManager.default.removeItem(atPath: home) }
    let folder = EnsembleHome(home).folder("made")
    try folder.store.update { $0.spec = EnsembleSpec.local(name: "made", count: 3) }
    var desired = try DesiredState(folder)
    try desired.remove([3])
    try folder.store.update { $0.wanted = desired.spec }
    // Another desired spec belongs to a newer change, so nothing happens.
    try ManagedEnsemble(folder).finishChange(EnsembleSpec.local(name: "made", count: 1))
    #expect(try folder.state.wanted == desired.spec)
    try ManagedEnsemble(folder).finishChange(desired.spec)
    #expect(try folder.state.wanted == nil && folder.state.spec == desired.spec)
}

@Test func `the lag of a server comes from its zxid and that of the leader`() throws {
    // In a new epoch, all of the leader's transactions are missing.
    let zxids = ["0x100000005", "0x100000012", "0x200000001"].map {
        ServerSummary("Zookeeper version: 1\nZxid: \($0)\nMode: follower\n").zxid
    }
    let (joiner, leader, later) = (
        try #require(zxids[0]), try #require(zxids[1]), try #require(zxids[2])
    )
    #expect(joiner.lag(behind: leader) == 13 && leader.lag(behind: joiner) == 0)
    #expect(joiner.lag(behind: later) == 1)
}
