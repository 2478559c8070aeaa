// A short run of each fuzz target with fixed inputs; `make fuzz` tries others.

import Fuzzing
import Testing

@Test(arguments: FuzzTarget.all.map(\.name))
func `input from outside is parsed or rejected`(_ name: String) throws {
    let target = try #require(FuzzTarget.all.first { $0.name == name })
    var fuzzing = FuzzRun(target, seed: 7)
    for _ in 0..<400 { fuzzing.step() }
    #expect(fuzzing.count == 400)
    #expect(fuzzing.outcomeCount > 1)
}

/// If the valid samples ended like a closed connection, no parser would see the rest of a packet.
@Test(arguments: ["learner-packets", "observer-packets"])
func `the server reads all packets of a learner`(_ name: String) throws {
    let target = try #require(FuzzTarget.all.first { $0.name == name })
    let outcomes = target.seeds.map(target.run)
    #expect(!outcomes.contains(FuzzTarget.isLetGo))
}
