import Simulation
import Testing

/// Seeds that have failed: former histories that `restore` refused, a history without transactions, an
/// observer without a log, a rejected history beside empty servers, and two followers with one mixture.
private let former: [UInt64] = [801, 802, 1241, 2326, 2746, 717, 6062, 6607, 7182]

/// The seed chooses one of twelve first slips, and random ones follow.
@Test(arguments: Part.of(1...600 as ClosedRange<UInt64>, few: 12) + former)
func `no server deletes a write that has survived an operator's slips`(seed: UInt64) {
    let report = SimulationRun(.slips, seed: seed).report()
    #expect(report.failure == nil)
    if [1, 2].contains(seed % 12) { #expect(report.counts["alarm"] == 1) }
}
