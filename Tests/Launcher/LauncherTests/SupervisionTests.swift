import AviaryRecords
import EnsemblePlan
import ServerHosts
import Specs
import Testing

@testable import Ensembles

/// Outages that the automation of other systems has caused, each with the rule that prevents it.
@Suite struct SupervisionTests {
    /// Server 1 leads, and has lost server 3.
    private struct World {
        var planner = RepairPlanner()
        var seen = RepairPlanner.Situation(
            now: 0, wallTime: 0, members: [1, 2, 3], report: LeaderReport(leader: 1, learners: [2]))

        /// Looks every second; returns the last decision.
        mutating func after(_ seconds: Int) -> RepairPlanner.Decision? {
            (0..<seconds).map { _ in
                (seen.now, seen.wallTime) = (seen.now + 1, seen.wallTime + 1)
                return planner.decide(seen, waitingTime: 600, budget: 2)
            }.last
        }
    }

    private func spec(_ spares: String = "[]") throws -> EnsembleSpec {
        let text = """
            runtime: ssh
            supervise: true
            repair: {after: 90s, spares: \(spares)}
            servers: [{id: 1, host: h1, zone: a, priority: 2}, {id: 2, host: h2, zone: b}, {id: 3, host: h3, zone: c}]
            """
        return try #require(SpecParser.parse(text, file: "", defaultName: "a").spec)
    }

    @Test func `a repair never shrinks, and its new server votes only with all data`() throws {
        let spec = try spec("[h4]")
        var desired = DesiredState(spec, replacing: spec, formerIDs: []) { _ in true }
        try desired.replace(3, on: try #require(desired.spares(for: 3).first))
        let view = EnsembleView(
            committed: try spec.membership(),
            servers: [
                ObservedServer(
                    id: ServerID(1), isRunning: true, mode: .leader, isSynced: true, files: .member),
                ObservedServer(
                    id: ServerID(2), isRunning: true, mode: .follower, isSynced: true,
                    files: .member),
                ObservedServer(id: ServerID(3), isRunning: false, files: .member),
            ])
        let goal = try desired.spec.membership()
        let steps = try #require(ChangePlan.make(view, ChangeGoal(members: goal))).entries.map(
            \.step)
        let new = try #require(goal.member(ServerID(4)))
        #expect(
            Array(steps.prefix(4)) == [
                .startJoiner(new.id), .awaitSync(new.id), .add(new), .remove(ServerID(3)),
            ])
    }

    @Test func `a server that reboots again and again is not replaced`() {
        var world = World()
        for _ in 0..<3 {
            #expect(world.after(600) == .wait([3]))
            world.seen.report = LeaderReport(leader: 1, learners: [2, 3])
            #expect(world.after(1) == .rest)
            world.seen.report = LeaderReport(leader: 1, learners: [2])
        }
        #expect(world.after(601) == .replace([3]))
    }

    @Test func `there is one attempt at a time, and a budget`() {
        var world = World()
        world.seen.ledger.begin("first", now: 0)
        world.seen.openGoal = "first"
        #expect(world.after(700) == .resume)
        world.seen.ledger.begin("second", now: 700)
        world.seen.openGoal = nil
        #expect(world.after(700) == .giveUp(3))
    }

    @Test func `without a leader nothing is repaired, and the waiting time begins anew`() {
        var world = World()
        #expect(world.after(590) == .wait([3]))
        let report = world.seen.report.take()
        #expect(world.after(5000) == .rest)
        world.seen.report = report
        #expect(world.after(590) == .wait([3]))
    }

    @Test func `a failure stays until a person clears it`() {
        var world = World()
        world.seen.ledger.failure = "the new server does not start"
        #expect(world.after(100_000) == .rest)
    }

    @Test func `automation rests during a change, and leaves a stopped server alone`() {
        var worlds = [World(), World(), World()]
        worlds[0].seen.isLocked = true
        worlds[1].seen.openGoal = "of a person"
        worlds[2].seen.excused = [3]
        #expect(worlds.indices.map { worlds[$0].after(700) } == [.rest, .held([3]), .rest])
    }

    @Test func `the leadership returns later each time, and not during a change`() {
        func moves(_ report: (Int) -> LeaderReport?) -> [Int] {
            var preference = LeaderPreference()
            return (0..<500).filter {
                preference.decide(report($0), priorities: [1: 5, 2: 0, 3: 0], now: Double($0)) == 1
            }
        }
        let all = LeaderReport(leader: 3, learners: [1, 2])
        #expect(moves { _ in all } == [30, 91, 212, 453])
        #expect(moves { $0 % 25 == 0 ? nil : all }.isEmpty)
        #expect(moves { $0 % 25 == 0 ? LeaderReport(leader: 3, learners: [2]) : all }.isEmpty)
        #expect(moves { _ in LeaderReport(leader: 1, learners: [2, 3]) }.isEmpty)
    }

    @Test func `a spare keeps the spread over the zones`() throws {
        let spec = try spec(
            "[{host: s1, zone: a}, {host: s2, zone: d}, {host: s3, zone: c}, {host: s4, zone: c}]")
        #expect(spec.spares(for: 3, except: ["s4"]).map(\.host) == ["s3", "s2"])
        #expect(spec.criticalZones().isEmpty && spec.criticalZones(down: [3]) == ["a", "b"])
        let printed = try #require(SpecParser.parse(spec.yaml, file: "", defaultName: "a").spec)
        for copy in [printed, EnsembleRecord.spec(EnsembleRecord.text(of: spec), name: "a")] {
            #expect(SpecDifference.between(spec, copy).isEmpty && copy.repair?.waitingTime == 90)
        }
    }
}
