import Simulation
import Testing

@Suite("Planned changes in the simulator")
struct PlannedChangeTests {
    @Test(
        "changes of size, replacements of servers and a promotion succeed despite faults",
        arguments: Part.of(1...12 as ClosedRange<UInt64>, few: 2))
    func changesConverge(seed: UInt64) {
        let change = PlannedChange(seed: seed)
        let simulation = EnsembleSimulation(seed: seed, operator: change)
        let failure = simulation.run()
        #expect(failure == nil)
        #expect(change.complaint == nil)
        #expect(change.deathCount > 0)
        #expect(change.replacedLeaders + change.replacedFollowers == 3)
        #expect(simulation.counts["step reconfigure", default: 0] >= 16)
        #expect(!simulation.faults.isEmpty)
        // Each snapshot contains the whole tree, and a run that keeps all of them needs gigabytes.
        // A crash may restore a few removed ones.
        #expect(simulation.snapshotCount <= 12)
    }

    @Test("a complaint of the operator fails the run")
    func complaint() throws {
        final class Grumbler: SimulatedOperator {
            let complaint: String? = "nobody listens"
            func decide(_ view: SimulatedEnsembleView) -> SimulatedStep? { nil }
            func acknowledged() {}
        }
        let failure = EnsembleSimulation(seed: 1, chaosTime: 500_000, operator: Grumbler()).run()
        #expect(try #require(failure).contains("nobody listens"))
    }
}
