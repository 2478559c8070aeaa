// The rules of a backup: which files stay, when a snapshot is due, and what happens to an observer.

import AviaryRecords
import ServerDriver
import Specs
import Storage
import Testing

@testable import Backups

private func part(
    _ path: String, snapshots: [(Int64, Int64)], logs: [Int64], checked: Int64 = .max
) -> KeepRule.Part {
    KeepRule.Part(
        path: path,
        snapshots: snapshots.map { (DataFile(.snapshot, Zxid($0.0), in: path), $0.1) },
        logs: logs.map { DataFile(.log, Zxid($0), in: path) }, checked: Zxid(checked))
}

@Test(
    arguments: [
        // Nothing is old enough.
        (5, []),
        // The first snapshot is the newest from before the limit.
        (10, []),
        (29, []),
        // 0x20 was complete at 30. It needs the log that begins before it.
        (30, ["/a/snapshot.10", "/a/log.1"]),
        // The second part begins with the snapshot of 50, which makes the whole first part needless.
        (49, ["/a/snapshot.10", "/a/log.1"]),
        (50, ["/a"]),
        (99, ["/a", "/b/snapshot.40", "/b/log.41"]),
    ] as [(Int64, [String])])
func `the newest snapshot before the limit and everything after it stays`(
    limit: Int64, outdated: [String]
) {
    let parts = [
        part("/a", snapshots: [(0x10, 10), (0x20, 30)], logs: [1, 0x11, 0x21]),
        part("/b", snapshots: [(0x40, 50), (0x50, 60)], logs: [0x41, 0x48, 0x51]),
    ]
    #expect(files(of: parts, before: limit) == outdated)
}

/// Returns what goes if no command reads the backup.
private func files(of parts: [KeepRule.Part], before limit: Int64) -> [String] {
    var needed: KeepRule.Position?
    return KeepRule.outdated(parts, before: limit, needed: &needed)
}

@Test func `a snapshot that was not read back replaces nothing`() {
    func outdated(checked: Int64, _ later: KeepRule.Part...) -> [String] {
        let first = part("/a", snapshots: [(1, 10), (5, 20)], logs: [1, 6], checked: checked)
        return files(of: [first] + later, before: 99)
    }
    #expect(outdated(checked: 1).isEmpty)
    #expect(outdated(checked: 5) == ["/a/snapshot.1"])
    // The same is true of a part that another one follows.
    let next = part("/b", snapshots: [(9, 200)], logs: [10])
    #expect(outdated(checked: 1, next).isEmpty)
    #expect(outdated(checked: 5, next) == ["/a/snapshot.1"])
}

@Test(
    arguments: [
        // The command has read everything.
        ("/b", 9, 99, false, ["/a", "/b/snapshot.5"], true),
        // It still needs an earlier snapshot's log, or the part before.
        ("/b", 7, 99, false, ["/a"], true), ("/a", 9, 99, false, ["/a/snapshot.1"], true),
        ("/a", 1, 99, false, [], true),
        // After a day, or on a full disk, no file waits for it.
        ("/a", 1, 99 + KeepRule.patience, false, ["/a", "/b/snapshot.5"], false),
        ("/a", 1, 99, true, ["/a", "/b/snapshot.5"], false),
        ("/b", 9, 99, true, ["/a", "/b/snapshot.5"], true),
    ] as [(String, Int64, Int64, Bool, [String], Bool)])
func `files wait for a command that reads them, but not for ever`(
    part path: String, zxid: Int64, limit: Int64, isDiskFull: Bool, outdated: [String],
    isWaiting: Bool
) {
    let parts = [
        part("/a", snapshots: [(1, 10), (3, 20)], logs: [2]),
        part("/b", snapshots: [(5, 30), (8, 40)], logs: [6]),
    ]
    var needed: KeepRule.Position? = KeepRule.Position(part: path, zxid: Zxid(zxid))
    let found = KeepRule.outdated(
        parts, before: limit, needed: &needed, isDiskFull: isDiskFull)
    #expect(found == outdated && (needed != nil) == isWaiting)
}

@Test func `a snapshot is due after much log, or after an eighth of the time`() {
    var need = SnapshotNeed(keep: 8 * 3_600_000)
    #expect(need.interval == 3_600_000)
    func isDue(_ age: Int64, size: Int64 = 1000, logged: Int64) -> Bool {
        need.isDue(age: age, size: size, logged: logged)
    }
    let mebibyte: Int64 = 1 << 20
    #expect(!isDue(3_600_000, logged: mebibyte))
    #expect(isDue(3_600_001, logged: mebibyte))
    // Without a change the old snapshot is as good as a new one.
    #expect(!isDue(3_600_001, logged: 0))
    #expect(isDue(1, logged: 300 * mebibyte))
    // Large data is worth a longer log.
    #expect(!isDue(1, size: 400 * mebibyte, logged: 300 * mebibyte))
    // The clock was ahead when the last snapshot was written.
    #expect(isDue(-3_600_001, logged: 1) && !isDue(-1000, logged: 1))
    need.request()
    #expect(isDue(1, logged: 0))
    #expect(!isDue(1, logged: 0))
}

private func condition(heard: Int64?) -> GuestServer.Condition {
    var condition = GuestServer.Condition()
    condition.isInStep = heard != nil
    condition.leaderHeard = heard
    condition.last = Zxid(5)
    return condition
}

@Test func `a lost ensemble is looked for, and the user hears of it once`() {
    var watch = ObserverWatch()
    let first = watch.looked(condition(heard: 900), now: 1000, wall: 50_000)
    #expect(first == [.say("in step, at 0x5")])
    #expect(watch.complete == 49_900 && watch.isInStep)
    var actions: [[ObserverWatch.Action]] = []
    watch.warned("the leader's link is closed")
    watch.advice = "Try --config"
    for now in stride(from: 2000 as Int64, through: 12_000, by: 500) {
        let new = watch.looked(condition(heard: nil), now: now, wall: 49_000 + now)
        if !new.isEmpty { actions.append(new) }
    }
    let words = "no connection to the ensemble for 3 s: the leader's link is closed. Try --config"
    #expect(actions == [[.findMembers], [.say(words), .findMembers], [.findMembers]])
    #expect(watch.complete == 49_900 && !watch.isInStep)
    let again = watch.looked(condition(heard: 13_000), now: 13_000, wall: 62_000)
    #expect(again == [.say("in step again, after 11 s, at 0x5")])
}

@Test func `a long copy is told as such, and not as a lost connection`() {
    var watch = ObserverWatch()
    var copying = condition(heard: nil)
    copying.isCopying = true
    let actions = stride(from: 1000 as Int64, through: 20_000, by: 500).flatMap {
        watch.looked(copying, now: $0, wall: 49_000 + $0)
    }
    let words = ["3 s so far", "13 s so far; nothing has arrived for 13 s"]
    #expect(actions == words.map { .say("copying the data of the ensemble, " + $0) })
    #expect(!watch.isInStep)
    // If the copy breaks off, the time without a connection begins then.
    #expect(watch.looked(condition(heard: nil), now: 21_000, wall: 70_000) == [.findMembers])
}

@Test func `after a sleep of the machine only a new sign of the leader counts`() {
    var watch = ObserverWatch()
    _ = watch.looked(condition(heard: 1000), now: 1000, wall: 50_000)
    // The monotonic clock stood still for an hour.
    _ = watch.looked(condition(heard: 1000), now: 1200, wall: 3_650_200)
    #expect(!watch.isInStep && watch.complete == 50_000)
    _ = watch.looked(condition(heard: 1300), now: 1400, wall: 3_650_400)
    #expect(watch.isInStep && watch.complete == 3_650_300)
    // The same holds after the leader's snapshot has replaced the history.
    watch.replaced(at: 1500)
    _ = watch.looked(condition(heard: 1490), now: 1600, wall: 3_650_600)
    #expect(!watch.isInStep)
}

@Test func `the end of a backup goes back with a clock that was ahead`() {
    var watch = ObserverWatch()
    _ = watch.looked(condition(heard: 1000), now: 1000, wall: 50_000)
    let week: Int64 = 604_800_000
    _ = watch.looked(condition(heard: 1150), now: 1200, wall: 50_200 + week)
    _ = watch.looked(condition(heard: 1300), now: 1400, wall: 50_400 + week)
    #expect(watch.complete == 50_300 + week)
    _ = watch.looked(condition(heard: nil), now: 1600, wall: 50_600)
    #expect(watch.complete == 50_300)
}

@Test func `an ensemble with an older history begins a new part`() {
    var watch = ObserverWatch()
    _ = watch.looked(condition(heard: 1000), now: 1000, wall: 50_000)
    let words = "No longer following server 3: the leader's epoch 2 is older than the one promised"
    watch.warned(words)
    watch.warned(words)
    #expect(watch.looked(condition(heard: nil), now: 1200, wall: 50_200).isEmpty)
    watch.warned(words)
    #expect(watch.looked(condition(heard: nil), now: 1400, wall: 50_400) == [.beginPart])
}

@Test func `an observer has an id of its own, and never the settings of a voter`() throws {
    let members = Membership(
        version: 0,
        members: (1...3).map { number in
            let host = Endpoint(host: "h", port: UInt16(number))
            return Member(
                id: ServerID(Int64(number)), quorum: host, election: host, client: nil,
                role: .participant)
        })
    let ensemble = ObservedEnsemble(
        name: "e", members: members,
        settings: [
            ConfigEntry(key: "tickTime", value: "500"), ConfigEntry(key: "dataDir", value: "/x"),
            ConfigEntry(key: "clientPort", value: "2181"),
            ConfigEntry(key: "ssl.quorum.keyStore.location", value: "/k"),
            ConfigEntry(key: "reconfigEnabled", value: "true"),
            ConfigEntry(key: "extendedTypesEnabled", value: "true"),
        ])
    var random = SeededGenerator(seed: 1)
    let ids = (0..<1000).map { _ in ensemble.freeID(using: &random) }
    #expect(Set(ids).count == 1000 && !ids.contains { (1...3).contains($0.lowestByte) })
    let text = ensemble.configuration(data: "/backup/history-1", membersIn: "/m")
    let lines = text.split(separator: "\n")
    #expect(lines.contains("tickTime=500") && lines.contains("ssl.quorum.keyStore.location=/k"))
    #expect(lines.contains("reconfigEnabled=false") && !lines.contains("reconfigEnabled=true"))
    #expect(!text.contains("clientPort") && !text.contains("/x") && !text.contains("extended"))
    #expect(ensemble.memberList(with: ids[0]).contains("server.\(ids[0])=127.0.0.1:1:2:observer"))
}
