import Simulation
import Testing

/// The seed chooses one of seven first slips, and random ones follow.
@Test(arguments: Part.of(1...600 as ClosedRange<UInt64>, few: 12))
func `no server deletes a write that has survived an operator's slips`(seed: UInt64) {
    let report = SimulationRun(.slips, seed: seed).report()
    #expect(report.failure == nil)
    if [1, 2].contains(seed % 6) { #expect(report.counts["alarm"] == 1) }
}
