import Simulation
import Testing

/// A run has about fifty disasters, and over twenty: all runs have more than 10,000.
///
/// In each, the disks of a majority are permanently lost.
@Test(arguments: Part.of(1...500 as ClosedRange<UInt64>, few: 4))
func `the report of a recovery names every lost write, and none that is proven`(seed: UInt64) {
    let report = SimulationRun(.disasters, seed: seed).report()
    #expect(report.failure == nil)
    #expect(report.counts["disaster", default: 0] > 20)
    #expect(report.counts["recovered server", default: 0] > 5)
}
