// The decisions about commands that depend on an ensemble: when their guard ends them, which changes
// they see, and which servers fail meanwhile.

import AviaryRecords
import Foundation
import Storage
import Testing

@testable import Faults
@testable import GuardedCommands
@testable import TreeFiles

private let limit = GuardPlan.Limit(asked: 10, killed: 12)

@Test func `a command ends when its lock is no longer prolonged`() {
    var plan = GuardPlan()
    #expect(plan.deadline == nil && plan.passed(now: 1e9) == nil)
    plan.prolonged(GuardPlan.Limit(asked: 5, killed: 7))
    plan.prolonged(limit)
    #expect(plan.deadline == 10 && plan.passed(now: 9.9) == nil)
    #expect(plan.passed(now: 10) == .ask)
    // It is too late for a lock that comes back: the command was told to end.
    plan.prolonged(GuardPlan.Limit(asked: 20, killed: 22))
    #expect(plan.deadline == 12 && plan.passed(now: 11) == nil)
    #expect(plan.passed(now: 12) == .kill)
}

@Test func `a command ends with the subcommand that holds its lock`() {
    var plan = GuardPlan()
    plan.prolonged(limit)
    #expect(plan.released(now: 1) == .ask)
    #expect(plan.deadline == 1 + GuardPlan.endTimeout)
    var late = GuardPlan()
    late.prolonged(limit)
    #expect(late.released(now: 9) == .ask && late.deadline == 12)
    var free = GuardPlan()
    #expect(free.released(now: 1) == nil && free.deadline == nil)
    var done = GuardPlan()
    done.prolonged(.none)
    done.freed()
    #expect(done.released(now: 1) == nil && done.isFree)
}

@Test func `a guard gives up if the system does not let it kill a command`() {
    var plan = GuardPlan()
    plan.prolonged(limit)
    #expect(plan.isEnding == false && plan.released(now: 1) == .ask && plan.isEnding)
    let end = 1 + GuardPlan.endTimeout
    #expect(plan.passed(now: end) == .kill && plan.passed(now: end + 1) == .kill)
    #expect(plan.passed(now: end + GuardPlan.endTimeout) == .leave)
}

@Test
func `a guard looks at the clock often, because timers do not count while the machine sleeps`() {
    var plan = GuardPlan()
    #expect(plan.pause(now: 1) == 3600)
    plan.prolonged(.none)
    #expect(plan.pause(now: 1) == 3600)
    plan.prolonged(limit)
    #expect(plan.pause(now: 1) == 0.25 && plan.pause(now: 9.9) < 0.11)
    // The machine has slept. The limits have passed long ago, and the command is killed at once.
    #expect(plan.passed(now: 60) == .ask && plan.pause(now: 60) == 0.005)
    #expect(
        plan.passed(now: 60) == .kill && plan.passed(now: 64) == .kill
            && plan.passed(now: 65) == .leave)
}

@Test func `a command without its lock is killed earlier if another host can have the lock`() {
    var plan = GuardPlan()
    plan.prolonged(limit)
    #expect(plan.released(now: 1) == .ask && plan.deadline == 6)
    plan.prolonged(GuardPlan.Limit(asked: 2, killed: 2))
    #expect(plan.deadline == 2 && plan.passed(now: 2) == .kill)
}

@Test func `a subcommand prolongs a command while its lease is certain, and then ends it`() {
    var plan = HoldPlan(timeout: 8)
    #expect(plan.next(now: 10, left: 5) == .prolong(GuardPlan.Limit(asked: 15, killed: 16)))
    let last = GuardPlan.Limit(asked: 16, killed: 17)
    #expect(plan.next(now: 11, left: 5) == .prolong(last))
    #expect(plan.next(now: 16, left: 0) == .end(last))
    // A late proof does not bring back a command that was told to end.
    #expect(plan.next(now: 16.5, left: 4) == .end(last))
    #expect(plan.next(now: 17.2, left: -1) == .end(last))
    #expect(plan.next(now: 17.25, left: -1) == .replaceGuard)
}

@Test func `a subcommand ends its command at once if another host can have the lease`() {
    var plan = HoldPlan(timeout: 8)
    _ = plan.next(now: 10, left: 5)
    let atOnce = GuardPlan.Limit(asked: 11, killed: 11)
    #expect(plan.next(now: 11, left: nil) == .end(atOnce))
    #expect(plan.next(now: 11.1, left: nil) == .end(atOnce))
    #expect(plan.next(now: 11.25, left: nil) == .replaceGuard)
    // The machine has slept for longer than the lease lasts. The guard has slept too, and gets a moment.
    var late = HoldPlan(timeout: 8)
    _ = late.next(now: 10, left: 5)
    #expect(late.next(now: 60, left: -45) == .end(GuardPlan.Limit(asked: 15, killed: 16)))
    #expect(late.next(now: 60.25, left: -45) == .replaceGuard)
}

@Test func `a subcommand does not wait for a guard that reads nothing`() throws {
    let group = try GuardedGroup(endsAll: false, GuardContext(program: { "" }, note: { _ in }))
    let done = DispatchSemaphore(value: 0)
    Thread.detachNewThread {
        for _ in 0..<5000 { group.prolong(limit) }
        done.signal()
    }
    #expect(done.wait(timeout: .now() + 60) == .success)
}

@Test func `a guard and its subcommand understand each other`() {
    let orders: [GuardOrder] = [.start, .hold(limit), .free]
    let reports: [GuardReport] = [
        .ready, .begun, .failed(2), .interrupted, .stopped(signal: 20), .ended(status: 256),
    ]
    var buffer = LineBuffer()
    let bytes = Array((orders.map(\.line) + reports.map(\.line)).joined().utf8)
    // The bytes come in any pieces.
    let lines = bytes.flatMap { buffer.add([$0]) }
    #expect(lines.prefix(3).map { GuardOrder($0) } == orders)
    #expect(lines.dropFirst(3).map { GuardReport($0) } == reports)
    #expect(buffer.add(bytes[...]).count == lines.count)
    #expect(GuardOrder(Array("12".utf8)[...]) == nil && GuardReport(Array("12".utf8)[...]) == nil)
}

@Test func `a guard finds what has come from its command, and nothing else`() {
    let rows = [
        "10 (aviary) S 5 10 5", "11 (sh) S 10 10 5", "12 (a) b) R 11 12 5", "13 (sleep) S 12 12 5",
        // Its parent has ended, and init has taken it over.
        "14 (lost) S 1 12 5", "15 (setsid) S 11 15 15", "16 (ended) Z 11 10 5",
        "5 (bash) S 1 5 5", "20 (other) S 5 20 5", "21 (other) S 1 21 21",
    ].compactMap { ProcessLine($0).flatMap { Descendants.Row($0) } }
    #expect(Set(Descendants.find(of: 10, in: rows)) == [11, 12, 13, 14, 15])
    #expect(ProcessLine("7 (a) S").flatMap { Descendants.Row($0) } == nil)
}

@Test func `a subcommand finds what a killed guard has left, and nothing from before`() {
    let rows = [
        // The subcommand leads the group of its pipeline, and was a shell that had started a helper.
        "10 (aviary) S 5 10 5", "11 (tee) S 5 10 5", "12 (helper) S 10 10 5",
        "13 (sleep) S 12 12 5",
        "20 (timeout) S 10 20 5", "21 (backup) S 20 20 5", "22 (setsid) S 10 22 22",
    ].compactMap { ProcessLine($0).flatMap { Descendants.Row($0) } }
    #expect(Set(Descendants.find(of: 10, in: rows, except: [11, 12, 13])) == [20, 21, 22])
}

@Test func `each change of a znode counts once`() {
    var known = KnownZnodes()
    #expect(known.note("/a", Zxid(1)) == .created)
    #expect(known.note("/a", Zxid(1)) == nil)
    #expect(known.note("/a", Zxid(2)) == .changed)
    #expect(known.note("/a", nil) == .deleted)
    #expect(known.note("/a", nil) == nil && known.paths.isEmpty)
}

@Test(arguments: [1, 2, 3]) func `a seed decides the faults, and a majority works`(countMax: Int) {
    let servers = Array(1...(2 * countMax + 1))
    func rounds(_ seed: UInt64) -> [FaultPlan.Round] {
        var plan = FaultPlan(seed: seed, servers: servers, countMax: countMax)
        return (0..<200).map { _ in plan.next() }
    }
    let all = rounds(7)
    #expect(all == rounds(7) && all != rounds(8))
    for round in all {
        let failing = Set(round.faults.map(\.server))
        #expect((1...countMax).contains(failing.count) && failing.count == round.faults.count)
        #expect(failing.isSubset(of: servers))
    }
    #expect(Set(all.flatMap { $0.faults.map(\.server) }) == Set(servers))
    #expect(Set(all.flatMap { $0.faults.map(\.kind) }) == Set(FaultPlan.Kind.allCases))
}

@Test func `the first bytes of a connection tell which server has opened it`() {
    func bytes(_ numbers: Int64...) -> [UInt8] {
        numbers.flatMap { number in
            (0..<8).map { UInt8(truncatingIfNeeded: number >> (56 - 8 * $0)) }
        }
    }
    #expect(Caller.find(in: bytes(-65536, 3), at: .election) == .server(3))
    #expect(Caller.find(in: bytes(-65536), at: .election) == .incomplete)
    #expect(Caller.find(in: bytes(0x16_0301_0000_0000, 3), at: .election) == .unknown)
    #expect(Caller.find(in: bytes(11 << 32, 20, 2), at: .quorum) == .server(2))
    #expect(Caller.find(in: bytes(11 << 32, 20), at: .quorum) == .incomplete)
    #expect(Caller.find(in: bytes(5 << 32, 20, 2), at: .quorum) == .unknown)
}
