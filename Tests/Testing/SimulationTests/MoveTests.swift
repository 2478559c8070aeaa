import Simulation
import Testing

// Connections that outlive their leader, while sessions move between servers.

@Test func `kept connections keep every promise`() {
    let reports = (1...6).map { SimulationRun(.moves, seed: $0).report() }
    #expect(reports.compactMap(\.failure) == [])
    for event in ["Client connections kept", "session moved", "hand-over 0", "lock taken"] {
        #expect(reports.contains { $0.counts[event] != nil }, "\(event)")
    }
}

@Test func `two short pauses that overlap are a reason to replace the leader`() {
    let report = SimulationRun(.moves, seed: 7415).report()
    #expect(report.failure == nil)
    #expect(report.counts["silent leader replaced"] != nil)
}
