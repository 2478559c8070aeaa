// Random walks of an operator (MemberWalk.swift). WALKS=1-10000 runs more seeds.

import EnsemblePlan
import Foundation
import Testing

private func walk(_ seeds: ClosedRange<Int>) async throws {
    for seed in seeds {
        var walk = try MemberWalk(seed: seed)
        for _ in 0..<12 where !walk.isStuck { try await walk.step() }
        if !walk.isStuck { try await walk.tryClients() }
    }
}

@Test func `a change of members does what the file says, whatever has happened before`()
    async throws
{
    let ends = (ProcessInfo.processInfo.environment["WALKS"] ?? "1-60").split(separator: "-")
        .compactMap { Int($0) }
    try #require(ends.count == 2, "WALKS must be a range, such as 1-100")
    for seed in ends[0]...ends[1] {
        await #expect(throws: Never.self) { try await walk(seed...seed) }
    }
    #expect(try refusesTwoReadings())
}

@Test(arguments: [3367, 8003])
func `a healthy observer gets its vote before a dead one`(seed: Int) async throws {
    try await walk(seed...seed)
}

@Test(arguments: ChangeMutant.allCases)
func `each mutant of a change is noticed`(mutant: ChangeMutant) async throws {
    try await ChangeMutant.$current.withValue(mutant) {
        if mutant == .readingGuessed {
            let isRefused = try refusesTwoReadings()
            #expect(!isRefused)
        } else {
            // Few walks reach these, so the search begins at a seed that does.
            let seeds: [ChangeMutant: Int] = [
                .waitsTakeTurns: 62, .startBeforeMove: 110, .formerHostUnused: 111,
                .leftoverIgnored: 291, .editIgnored: 17,
            ]
            let first = seeds[mutant] ?? 1
            await #expect(throws: MemberWalk.Failure.self) { try await walk(first...500) }
        }
    }
}
