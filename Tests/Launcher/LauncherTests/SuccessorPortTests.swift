// A new server takes over the client port of the server that it replaces.

import AviaryRecords
import Testing

@testable import EnsemblePlan
@testable import Ensembles
@testable import Runtimes
@testable import Specs

/// Returns the goal in which the servers `count + 1`, `count + 2` … replace the first `count`.
private func replacing(_ count: Int64) -> ChangeGoal {
    var wanted = ChangeGoal(members: members(Array(count + 1...2 * count)))
    for (place, new) in wanted.members.members.enumerated() {
        wanted.interimClientPorts[new.id] = new.client?.port
        wanted.members.members[place].client = member(Int64(place) + 1).client
    }
    return wanted
}

@Test func `a successor joins first, and gets the port when the old server has stopped`() {
    var wanted = goal(members([2, 3, 4]))
    wanted.members.members[2].client?.port = 2181
    wanted.interimClientPorts = [ServerID(4): 2184]
    let plan = ChangePlan.make(running(members([1, 2, 3]), leader: 3), wanted)
    #expect(
        deeds(plan) == [
            "start-joiner 4", "add 4", "remove 1", "confirm", "stop 1", "retire 1", "change 4",
        ])
}

@Test(arguments: [Int64(3), 5], [Int64(1), 2, 3])
func `while all servers are replaced, a voter is at a former address, and no vote is missing`(
    count: Int64, leader: Int64
) throws {
    let wanted = replacing(count)
    let old = members(Array(1...count))
    let known = old.members.map(\.client)
    var view = running(old, leader: leader)
    for _ in 0..<200 {
        guard case .step(let step) = ChangePlanner.decide(view, wanted) else { break }
        view = view.after(step)
        let committed = try #require(view.committed)
        #expect(committed.voters.count >= count, "after \(step.text)")
        #expect(committed.members.contains { known.contains($0.client) }, "after \(step.text)")
        #expect(Set(committed.members.map { $0.client?.port }).count == committed.members.count)
    }
    #expect(view.committed?.members == wanted.members.members)
}

@Test func `a continued change finds the interim ports in the record`() throws {
    var record = EnsembleSpec.local(name: "made", count: 3)
    for place in 0..<3 { record.servers[place].ports.secureClient = 2281 + place }
    var desired = DesiredState(record, replacing: record, formerIDs: []) { _ in true }
    try desired.replace([1])
    let first = InterimPorts(from: record, to: desired.spec) { $0 != 2184 }
    #expect(first.clientPorts == [ServerID(4): 2185])
    record.servers.append(try #require(first.joiner(4)))
    let second = InterimPorts(from: record, to: desired.spec) { _ in true }
    #expect(second.clientPorts == first.clientPorts)
    #expect(second.reachable(beside: record).servers.last?.ports.secureClient == 2284)
    record.servers.removeFirst()
    #expect(second.reachable(beside: record) == desired.spec)
}

@Test func `a port that cannot be kept is named before the change`() throws {
    var spec = EnsembleSpec.local(name: "made", count: 3)
    var desired = DesiredState(spec, replacing: spec, formerIDs: []) { $0 != 2181 }
    desired.isRunning = { $0.id != 1 }
    let notes = try desired.replace([1])
    #expect(notes.count == 1 && notes[0].contains("2184, not 2181"), "\(notes)")
    spec.runtime = .docker
    desired = DesiredState(spec, replacing: spec, formerIDs: []) { _ in true }
    #expect(try desired.replace([2]).first?.contains("container") == true)
}
