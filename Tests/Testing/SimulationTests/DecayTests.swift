import Simulation
import Testing

/// How often rare faults must occur, so that the servers have proved that they survive them.
private let wanted = [
    "flipped bits": 3, "misdirected": 3, "disk replaced": 1, "full disk": 6, "stranded": 6,
    "echoed": 21, "repeated": 21,
]

@Test(.enabled(if: Part.has(4)))
func `servers survive damaged disks, stranded leaders and repeated messages`() {
    var counts: [String: Int] = [:]
    // About 25 runs have enough of each fault.
    for seed in 3014...3113 as ClosedRange<UInt64> {
        let simulation = EnsembleSimulation(seed: seed)
        #expect(simulation.run() == nil)
        counts.merge(simulation.counts) { $0 + $1 }
        if wanted.allSatisfy({ counts[$0.key, default: 0] >= $0.value }) { break }
    }
    for (name, count) in wanted { #expect(counts[name, default: 0] >= count, "\(name)") }
}
