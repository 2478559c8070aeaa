import Simulation
import Testing

/// Clients lose their connections and sessions, move, and are paused, while servers fail.
@Test(arguments: Part.of(1...30 as ClosedRange<UInt64>, few: 3))
func `recipes keep their promises despite all faults`(seed: UInt64) {
    #expect(SimulationRun(.recipes, seed: seed).report().failure == nil)
}

@Test(.enabled(if: Part.has(0)))
func `a resource refuses the old tokens of paused holders`() {
    var counts: [String: Int] = [:]
    for seed in 100...109 as ClosedRange<UInt64> {
        let report = SimulationRun(.recipes, seed: seed).report()
        #expect(report.failure == nil)
        counts.merge(report.counts) { $0 + $1 }
    }
    for name in [
        "guest got a lock", "guest lost a lock", "guest session expired", "guest passed the gate",
        "guest replaced the value", "guest copied the settings", "guest was throttled",
    ] {
        #expect(counts[name, default: 0] > 0, "\(name)")
    }
    #expect(counts["old token refused", default: 0] > 0)
}
