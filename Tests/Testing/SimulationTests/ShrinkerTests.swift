import AviaryMutants
import Simulation
import Testing

@Test func `a shortened run still breaks the same promise`() throws {
    try Mutant.$current.withValue(.pendingDelivered) {
        let seed = try #require(
            (1...200 as ClosedRange<UInt64>).first {
                SimulationRun(.peers, seed: $0).report().failure != nil
            })
        let run = SimulationRun(.peers, seed: seed)
        let whole = run.report()
        var shrinker = try #require(Shrinker(run, attempts: 40))
        shrinker.shrink()
        #expect(shrinker.report.signature == whole.signature)
        #expect(shrinker.report.faults.count < whole.faults.count)
        // The limits are enough to reproduce the shortened run.
        let limits = try #require(RunLimits(shrinker.limits.description))
        #expect(limits == shrinker.limits)
        let again = SimulationRun(.peers, seed: seed, limits: limits).report()
        #expect(again.failure == shrinker.report.failure)
    }
}

@Test func `a successful run cannot be shortened`() {
    #expect(Shrinker(SimulationRun(.peers, seed: 1)) == nil)
}

@Test(arguments: ["until=x", "without=3-1", "operations=-1", "anything"])
func `invalid limits are rejected`(text: String) {
    #expect(RunLimits(text) == nil)
}
