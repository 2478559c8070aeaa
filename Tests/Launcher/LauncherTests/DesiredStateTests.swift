// Commands that edit the desired state, and saved plans.

import AviaryRecords
import Formats
import Messages
import Testing

@testable import EnsemblePlan
@testable import Ensembles
@testable import Runtimes
@testable import Specs

/// Returns the desired state of `count` servers on this machine; other programs use the ports in
/// `taken`.
private func desired(
    _ count: Int, former: [Int] = [], taken: Set<Int> = []
) -> DesiredState {
    let spec = EnsembleSpec.local(name: "made", count: count)
    return DesiredState(spec, replacing: spec, formerIDs: former) { !taken.contains($0) }
}

private func ids(_ desired: DesiredState) -> [Int] { desired.spec.servers.map(\.id) }

@Test func `a new server gets the next id and the ports that match it`() throws {
    var wanted = desired(3)
    try wanted.add(2, isObserver: true)
    #expect(ids(wanted) == [1, 2, 3, 4, 5])
    let last = try #require(wanted.spec.servers.last)
    #expect(last.isObserver && last.ports.client == 2185 && last.ports.quorum == 2892)
}

@Test func `an id is never given twice, and a used port is avoided`() throws {
    var wanted = desired(3, former: [4, 7], taken: [2184])
    try wanted.add(1, isObserver: false)
    let last = try #require(wanted.spec.servers.last)
    #expect(last.id == 8 && last.ports.client == 2185 && last.ports.election == 3891)
}

/// An ensemble at the ports 46001 to 46003, with TLS.
private var elsewhere: EnsembleSpec {
    var spec = EnsembleSpec.local(name: "made", count: 3)
    for place in spec.servers.indices {
        spec.servers[place].ports = Ports(
            client: 46001 + place, quorum: 46101 + place, election: 46201 + place,
            secureClient: 46301 + place)
        spec.servers[place].arePortsChosen = true
    }
    return spec
}

@Test func `a new server gets ports next to those of the others, of the same kinds`() throws {
    var wanted = DesiredState(elsewhere, replacing: elsewhere, formerIDs: []) { _ in true }
    try wanted.replace([1])
    let fourth = try #require(wanted.spec.servers.last)
    // Clients know the client ports of the replaced server.
    let beside = Ports(client: 46001, quorum: 46104, election: 46204, secureClient: 46301)
    #expect(fourth.ports == beside)
    // The other ports that the first server has freed stay those of its place.
    var next = DesiredState(
        wanted.spec, replacing: wanted.spec, formerIDs: [1], former: [elsewhere.servers[0]]
    ) { _ in true }
    try next.replace([2])
    #expect(next.spec.servers.map(\.id) == [3, 4, 5])
    #expect(next.spec.servers.last?.ports.quorum == 46105)
}

@Test func `a new server uses the binary that most of the others use`() throws {
    var spec = EnsembleSpec.local(name: "made", count: 3)
    for place in [1, 2] { spec.servers[place].binary = "/new" }
    var wanted = DesiredState(spec, replacing: spec, formerIDs: []) { _ in true }
    try wanted.add(1, isObserver: true)
    #expect(wanted.spec.servers.last?.binary == "/new")
    try wanted.adopt(EnsembleSpec.local(name: "made", count: 5))
    #expect(wanted.spec.servers.map(\.binary) == [nil, "/new", "/new", "/new", "/new"])
}

@Test func `when all ids were used once, free ones are used again`() throws {
    var wanted = desired(3, former: [255])
    try wanted.add(1, isObserver: false)
    #expect(ids(wanted) == [1, 2, 3, 4])
}

@Test func `a new id does not conflict with the ids of other servers`() throws {
    var spec = EnsembleSpec.local(name: "made", count: 3)
    spec.servers[2].id = 257
    var wanted = DesiredState(spec, replacing: spec, formerIDs: Array(3...255)) { _ in true }
    try wanted.add(1, isObserver: false)
    // Id 1 belongs to a member, 256 ends like 0, and 258 ends like 2.
    #expect(ids(wanted) == [1, 2, 256, 257])
    spec.config = [ConfigEntry(key: "extendedTypesEnabled", value: "true")]
    wanted = DesiredState(spec, replacing: spec, formerIDs: Array(3...255)) { _ in true }
    #expect(throws: LauncherError.self) { try wanted.add(1, isObserver: false) }
}

@Test func `a replacement is a new server with the same role`() throws {
    var wanted = desired(3)
    try wanted.replace([2])
    #expect(ids(wanted) == [1, 3, 4])
    // The second call continues the change.
    try wanted.replace([2])
    #expect(ids(wanted) == [1, 3, 4])
    #expect(throws: LauncherError.self) { try wanted.replace([9]) }
}

@Test func `the newest servers leave first, even if one of them leads`() throws {
    var wanted = desired(5)
    try wanted.scale(to: 3)
    #expect(ids(wanted) == [1, 2, 3])
    try wanted.scale(to: 1)
    #expect(ids(wanted) == [1])
    #expect(throws: LauncherError.self) { try wanted.remove([1]) }
}

@Test func `after an interrupted scale, leaving servers stay and fewer new ones join`()
    throws
{
    let six = EnsembleSpec.local(name: "made", count: 6)
    var interrupted = DesiredState(six, replacing: six, formerIDs: []) { _ in true }
    try interrupted.scale(to: 3)
    var wanted = DesiredState(interrupted.spec, replacing: six, formerIDs: []) { _ in true }
    try wanted.scale(to: 5)
    #expect(ids(wanted) == [1, 2, 3, 4, 5])
    // A server that was replaced by name does not come back.
    var replaced = DesiredState(six, replacing: six, formerIDs: []) { _ in true }
    try replaced.replace([2])
    var more = DesiredState(replaced.spec, replacing: six, formerIDs: []) { _ in true }
    try more.scale(to: 7)
    #expect(ids(more) == [1, 3, 4, 5, 6, 7, 8])
}

@Test func `a roll restarts the named servers, or all`() throws {
    var wanted = desired(3)
    try wanted.roll([2], binary: "/new", mark: "a")
    #expect(wanted.spec.servers.map(\.binary) == [nil, "/new", nil])
    try wanted.roll([], binary: nil, mark: "b")
    #expect(wanted.spec.servers.map(\.rollMark) == ["b", "b", "b"])
    #expect(wanted.spec.servers.map(\.binary) == [nil, "/new", nil])
}

@Test func `a spec does not change ports that it does not name`() throws {
    var running = EnsembleSpec.local(name: "made", count: 3)
    running.servers[1].ports = Ports(client: 5001, quorum: 5002, election: 5003)
    running.servers[1].binary = "/new"
    var wanted = DesiredState(running, replacing: running, formerIDs: []) { _ in true }
    try wanted.adopt(EnsembleSpec.local(name: "made", count: 4))
    #expect(wanted.spec.servers.map(\.ports.client) == [2181, 5001, 2183, 2182])
    #expect(wanted.spec.servers.map(\.binary) == [nil, "/new", nil, nil])
    var moved = EnsembleSpec.local(name: "made", count: 3)
    moved.servers[0].dataDir = "/elsewhere"
    #expect(throws: LauncherError.self) { try wanted.adopt(moved) }
}

@Test func `the record contains everything that a change needs`() throws {
    var spec = EnsembleSpec.local(name: "made", count: 2)
    spec.config = [ConfigEntry(key: "snapCount", value: "5")]
    spec.servers[0].binary = "/a path/aviary"
    spec.servers[0].rollMark = "1f"
    spec.servers[1].group = 2
    spec.servers[1].succession = Succession(place: 0, chosen: [.host, .quorum])
    spec.servers[1].config = [ConfigEntry(key: "tickTime", value: "500")]
    for place in spec.servers.indices { spec.servers[place].arePortsChosen = true }
    #expect(EnsembleRecord.spec(EnsembleRecord.text(of: spec), name: "made") == spec)
}

@Test func `a plan file contains the desired spec and the version of the plan`() throws {
    var spec = EnsembleSpec.local(name: "made", count: 4)
    for place in spec.servers.indices { spec.servers[place].arePortsChosen = true }
    let view = running(members([1, 2, 3], version: 0x1_0000_002a), leader: 3)
    let plan = try #require(ChangePlan.make(view, goal(members([1, 2, 3, 4]))))
    let file = ChangePlanFile(ensemble: "made", madeFor: plan.madeFor, wanted: spec)
    let text = file.text(plan)
    #expect(text.contains("\nmade-for 10000002a\n"))
    #expect(text.contains("# made: 3 steps, made for configuration 10000002a, led by server 3\n"))
    #expect(ChangePlanFile(text) == file)
    #expect(ChangePlanFile("aviary plan 1\nensemble made\n") == nil)
    #expect(!ChangePlanFile.isPlanFile("version: 1\n"))
}

@Test func `a plan shows the margin of every step`() throws {
    let view = running(members([1, 2, 3]), leader: 1)
    let plan = try #require(ChangePlan.make(view, goal(members([1, 2]))))
    let lines = plan.text(ensemble: "made").split(separator: "\n")
    #expect(lines.first == "made: 4 steps, made for configuration 0, led by server 1")
    #expect(lines[1].hasPrefix("  1  remove server 3 from the ensemble"))
    #expect(lines[1].hasSuffix("  0 may fail"))
    let json = plan.json(ensemble: "made").text
    #expect(json.contains("\"step\":\"remove\",\"server\":3"))
    #expect(json.contains("\"margin\":{\"count\":2,\"needed\":2,\"synced\":2,\"mayFail\":0}"))
}

@Test func `a member that another tool has added can be removed by name`() throws {
    var wanted = desired(3)
    #expect(wanted.unknown(among: [2, 9]) == [9])
    #expect(throws: LauncherError.self) { try wanted.remove([9]) }
    try wanted.remove([9], others: [1, 2, 3, 9])
    #expect(ids(wanted) == [1, 2, 3])
}

@Test func `replacing a server reports directories that the new one does not take over`() throws {
    var spec = EnsembleSpec.local(name: "made", count: 3)
    spec.servers[1].dataDir = "/disk/2"
    var wanted = DesiredState(spec, replacing: spec, formerIDs: []) { _ in true }
    #expect(try wanted.replace([1]) == [])
    let notes = try wanted.replace([2])
    #expect(notes.count == 1 && notes[0].contains("dataDir /disk/2"))
}

@Test func `open parts of an earlier change are carried out as long as they are desired`()
    throws
{
    let record = EnsembleSpec.local(name: "made", count: 3)
    var earlier = DesiredState(record, replacing: record, formerIDs: []) { _ in true }
    try earlier.roll([2], binary: nil, mark: "a")
    try earlier.add(1, isObserver: false)
    #expect(earlier.carriedAlong == [])
    var wanted = DesiredState(earlier.spec, replacing: record, formerIDs: []) { _ in true }
    #expect(wanted.carriedAlong.text == "server 4 joins as participant; server 2: roll")
    try wanted.remove([4])
    #expect(wanted.carriedAlong.text == "server 2: roll")
}

@Test func `a change of members says how many servers may fail, and how to undo it`() throws {
    func cost(_ old: Int, _ new: Int) -> MemberCost {
        MemberCost(
            from: EnsembleSpec.local(name: "made", count: old),
            to: EnsembleSpec.local(name: "made", count: new))
    }
    #expect(
        cost(3, 1).warning()
            == "With 1 voting server, none may fail. Until now, the ensemble could lose 1 server. Clients wait whenever "
            + "this server restarts.")
    #expect(cost(3, 1).wayBack?.plainText == "To have 3 voting servers again: aviary scale 3")
    #expect(
        cost(3, 2).warning()
            == "With 2 voting servers, none may fail. Until now, the ensemble could lose 1 server. "
            + "An even number survives no more failures than the odd number below it, so use 3 servers."
    )
    #expect(
        cost(3, 4).warning()
            == "With 4 voting servers, 1 may fail. "
            + "An even number survives no more failures than the odd number below it, so use 5 servers."
    )
    #expect(cost(3, 4).wayBack == nil && cost(3, 5).warning() == nil)
    #expect(cost(4, 4).warning() == nil && cost(4, 4).warning(isCountAsked: true) != nil)
}

@Test func `with weights, the number of servers does not tell how many may fail`() throws {
    var spec = EnsembleSpec.local(name: "made", count: 4)
    for place in spec.servers.indices { spec.servers[place].group = 1 }
    let text = { MemberCost(from: spec, to: spec).warning(isCountAsked: true) ?? "" }
    #expect(text().hasSuffix("survive 1 failure, whichever servers fail"))
    spec.servers[0].weight = 3
    #expect(text().hasSuffix("survive 0 failures, whichever servers fail"))
}

@Test func `an existing server gets the services of a spec, and keeps ports that are left open`()
    throws
{
    func read(_ text: String) throws -> EnsembleSpec {
        try #require(SpecParser.parse(text, file: "s", defaultName: "made").spec)
    }
    var wanted = desired(1, taken: [7000])
    try wanted.adopt(
        read("version: 1\nservers: [{id: 1}]\nconfig: {metricsProvider.className: x.Provider}"))
    // The default port is taken, and the next change does not move the service.
    #expect(wanted.spec.servers.map(\.ports.metrics) == [7001])
    try wanted.adopt(
        read(
            "version: 1\nservers: [{id: 1, ports: {secureClient: 2299}}]\n"
                + "config: {metricsProvider.className: x.Provider}"))
    #expect(wanted.spec.servers.map(\.ports.metrics) == [7001])
    #expect(wanted.spec.servers.map(\.ports.secureClient) == [2299])
    #expect(wanted.spec.servers.map(\.ports.client) == [2181])
    try wanted.adopt(read("version: 1\nservers: [{id: 1}]"))
    #expect(wanted.spec.servers.map(\.ports.metrics) == [nil])
    #expect(wanted.spec.servers.map(\.ports.secureClient) == [nil])
}

@Test func `a service moves to the port in the spec only if that port is free`() throws {
    var notes: [String] = []
    func adopted(_ port: Int, taken: Set<Int>) throws -> Int? {
        var wanted = desired(1, taken: taken)
        for text in ["7000", "\(port)"] {
            let spec = SpecParser.parse(
                "version: 1\nservers: [{id: 1, ports: {metrics: \(text)}}]", file: "s",
                defaultName: "made"
            ).spec
            try wanted.adopt(#require(spec))
        }
        notes = wanted.notes
        return wanted.spec.servers[0].ports.metrics
    }
    #expect(try adopted(7100, taken: []) == 7100)
    #expect(notes == [])
    #expect(try adopted(7100, taken: [7100]) == 7000)
    #expect(notes == ["Another program uses port 7100, so server 1 keeps port 7000."])
}

@Test func `an entry that returns keeps its directories`() throws {
    let running = EnsembleSpec.local(name: "made", count: 2)
    var former = running.servers[0]
    (former.id, former.dataDir, former.dataLogDir) = (3, "/d/3", "/l/3")
    var wanted = DesiredState(running, replacing: running, formerIDs: [3], former: [former]) { _ in
        true
    }
    var spec = running
    former.dataLogDir = "/l/new"
    spec.servers.append(former)
    try wanted.adopt(spec)
    let new = try #require(wanted.spec.servers.last)
    #expect(new.id == 4 && new.dataDir == "/d/3" && new.dataLogDir == "/l/new")
}

@Test func `members behind one load balancer are asked at their own hosts`() {
    var spec = EnsembleSpec.local(name: "made", count: 3)
    spec.runtime = .external
    for place in spec.servers.indices {
        (spec.servers[place].host, spec.servers[place].ports.client) = ("zk\(place)", 2181)
        spec.servers[place].clientHost = place < 2 ? "balancer" : "other"
    }
    #expect(spec.servers.map(spec.sharesClientAddress) == [true, true, false])
    #expect(spec.withOwnClientAddresses.connectString == "zk0:2181,zk1:2181,other:2181")
}
