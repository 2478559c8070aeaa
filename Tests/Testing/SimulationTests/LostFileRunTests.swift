import Simulation
import Testing

@Test(arguments: Part.of(1...30 as ClosedRange<UInt64>, few: 3))
func `servers that lose whole files keep all promises`(seed: UInt64) {
    #expect(SimulationRun(.files, seed: seed).report().failure == nil)
}

@Test func `a snapshot does not hide the loss of a log that has not rolled yet`() {
    #expect(SimulationRun(.files, seed: 637).report().failure == nil)
}

@Test(.enabled(if: Part.has(5)))
func `servers meet every accident with whole files, and notice losses`() {
    let wanted = ["file deleted", "all deleted", "file emptied", "files swapped", "loss noticed"]
    var counts: [String: Int] = [:]
    for seed in 4000...4099 as ClosedRange<UInt64> {
        let report = SimulationRun(.files, seed: seed).report()
        #expect(report.failure == nil)
        counts.merge(report.counts) { $0 + $1 }
        if wanted.allSatisfy({ counts[$0, default: 0] >= 5 }) { break }
    }
    for name in wanted { #expect(counts[name, default: 0] >= 5, "\(name)") }
}
