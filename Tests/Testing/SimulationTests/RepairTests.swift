// Supervisors among reboots, partitions and lost hosts.

import Simulation
import Testing

@Test func `supervisors replace every lost server`() {
    let reports = (1...6).map { SimulationRun(.repairs, seed: $0).report() }
    #expect(reports.compactMap(\.failure) == [])
    #expect(reports.contains { $0.counts["step lose"] == 1 && $0.counts["step retire"] != nil })
}
