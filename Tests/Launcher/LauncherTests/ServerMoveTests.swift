// Entries that get another host. An id never exists on two hosts, and no move costs a vote.

import AviaryRecords
import Configuration
import Messages
import Testing

@testable import EnsemblePlan
@testable import Ensembles
@testable import Runtimes
@testable import Specs

private func spec(_ hosts: String) throws -> EnsembleSpec {
    let entries = hosts.enumerated().map { "{id: \($0 + 1), host: \($1)}" }
    let text = "runtime: ssh\nrepair: {spares: [s]}\nservers: [\(entries.joined(separator: ","))]"
    return try #require(SpecParser.parse(text, file: "", defaultName: "a").spec)
}

private func desired(_ record: EnsembleSpec, wanted: EnsembleSpec? = nil, former: [ServerSpec] = [])
    -> DesiredState
{
    DesiredState(wanted ?? record, replacing: record, formerIDs: former.map(\.id), former: former) {
        _ in true
    }
}

@Test(arguments: ["abd", "def", "acd", "acb"], [[], [3]] as [[Int64]])
func `new servers vote before the old ones leave`(hosts: String, dead: [Int64]) throws {
    let record = try spec("abc")
    var moved = desired(record)
    try moved.adopt(spec(hosts))
    #expect(moved.spec.servers.sorted { $0.rank < $1.rank }.map(\.host).joined() == hosts)
    var wanted = goal(try moved.spec.membership())
    wanted.interimClientPorts = InterimPorts(from: record, to: moved.spec) { _ in true }.clientPorts
    let view = running(try record.membership(), leader: 1, dead: dead)
    let plan = try #require(ChangePlan.make(view, wanted))
    #expect(plan.obstacle == nil && deeds(plan).first == "start-joiner 4")
    let changes = plan.entries.filter(\.step.isReconfiguration)
    #expect(changes.allSatisfy { $0.margin.mayFail ?? -1 >= 1 - dead.count })
    let former = record.servers.filter { !moved.spec.servers.contains($0) }
    #expect(try !desired(moved.spec, former: former).isStale(spec(hosts)))
}

@Test func `another name of the same machine keeps the server`() throws {
    var renamed = desired(try spec("abc"))
    renamed.isMachine = { $0.host == "c" && $1 == "d" }
    try renamed.adopt(spec("aed"))
    #expect(renamed.spec.servers.map { "\($0.id)\($0.host)" } == ["1a", "3d", "4e"])
}

@Test(arguments: [true, false])
func `an interrupted move goes on with its file, and back with the former one`(hasBegun: Bool)
    throws
{
    var record = try spec("abc")
    var moved = desired(record)
    try moved.adopt(spec("abd"))
    if hasBegun { record.servers.append(moved.spec.servers[2]) }
    for (hosts, ids) in [("abd", [1, 2, 4]), ("abc", [1, 2, 3])] {
        var again = desired(record, wanted: moved.spec)
        try again.adopt(spec(hosts))
        #expect(again.spec.servers.map(\.id) == ids && again.displacements.isEmpty)
        #expect(again.spec.servers.map(\.host).joined() == hosts)
    }
}

@Test func `a move that an earlier release has begun gets a new id`() throws {
    var open = desired(try spec("abc"), wanted: try spec("abd"))
    try open.replaceMovedServers()
    #expect(open.spec.servers.map { "\($0.id)\($0.host)" } == ["1a", "2b", "4d"])
}

@Test(arguments: [true, false])
func `after a repair, the advised command or an edit makes the file true`(byEdit: Bool) throws {
    let record = try spec("abc")
    var repair = desired(record)
    try repair.replace(2, on: RepairSpec.Spare(host: "s"))
    var after = desired(repair.spec, former: [record.servers[1]])
    try after.adopt(record)
    #expect(
        after.displacements.map(\.line.plainText) == [
            "entry 2 names b, but its server 4 runs on s. To move it back: aviary replace 4 --host b"
        ])
    #expect(after.spares(for: 3).map(\.host) == ["b"])
    if byEdit { try after.adopt(spec("asc")) } else { try after.replace(4, onHost: "b") }
    #expect(after.displacements.isEmpty && after.spec.servers.last?.id == (byEdit ? 4 : 5))
    #expect(after.spares(for: 3).map(\.host) == (byEdit ? [] : ["s"]))
}

@Test func `a value in the wrong unit is a warning`() {
    for (setting, isDoubted) in [("jute.maxbuffer: 4", true), ("jute.maxbuffer: 4194304", false)] {
        let (spec, problems) = SpecParser.parse(
            "servers: 3\nconfig: {\(setting)}", file: "", defaultName: "a")
        #expect(spec != nil && problems.contains { $0.message.contains("bytes") } == isDoubted)
    }
}

@Test func `a move that was given up does not count as the host of its entry`() throws {
    let record = try spec("abc")
    var moved = desired(record)
    try moved.adopt(spec("abd"))
    var repair = desired(record, former: [moved.spec.servers[2]])
    try repair.replace(3, on: RepairSpec.Spare(host: "s"))
    let after = desired(repair.spec, former: [moved.spec.servers[2], record.servers[2]])
    #expect(!after.isStale(record) && after.displacements.map(\.named) == ["c"])
    #expect(after.spares(for: 5).map(\.host) == ["c"])
}

@Test func `an edit of a host counts before it is applied`() throws {
    let (record, file) = (try spec("abc"), try spec("asc"))
    var first = desired(record)
    try first.replace(2, on: RepairSpec.Spare(host: "s"))
    var second = desired(first.spec, former: [record.servers[1]])
    second.specFile = { file }
    #expect(second.spares(for: 4).isEmpty)
    try second.replace(4, on: RepairSpec.Spare(host: "t"))
    var after = desired(second.spec, former: [record.servers[1], first.spec.servers[2]])
    try after.adopt(file)
    #expect(!after.hasEdits && after.displacements.map(\.named) == ["s"])
}
