// A spec that is older than replacements of servers still means the same ensemble.

import Foundation
import Messages
import Testing

@testable import Ensembles
@testable import Specs

/// Four servers with their own ports and directories, as users keep a spec in git.
private let text = """
    ensemble: made
    config: {maxClientCnxns: 80}
    servers:
      - {id: 1, ports: {client: 46001, quorum: 46101, election: 46201}, dataDir: /disk/1}
      - {id: 2, ports: {client: 46002, quorum: 46102, election: 46202}, role: observer}
      - {id: 3, ports: {client: 46003, quorum: 46103, election: 46203}}
      - {id: 4, ports: {client: 46004, quorum: 46104, election: 46204}}
    """

private func parsed(_ text: String) throws -> EnsembleSpec {
    try #require(SpecParser.parse(text, file: "a.yaml", defaultName: "made").spec)
}

/// The record of an ensemble, without servers.
///
/// Every change of it succeeds.
private struct Ensemble {
    var record: EnsembleSpec
    var former: [ServerSpec] = []
    /// Whether the places of former servers are known; an earlier release did not store them.
    var remembers = true

    var desired: DesiredState {
        DesiredState(
            record, replacing: record, formerIDs: former.map(\.id), former: remembers ? former : []
        ) { _ in true }
    }

    mutating func change(_ edit: (inout DesiredState) throws -> Void) rethrows {
        var desired = desired
        try edit(&desired)
        former += record.servers.filter { old in
            !desired.spec.servers.contains { $0.id == old.id }
        }
        record = desired.spec
    }
}

@Test(arguments: [true, false])
func `a spec means the same ensemble after every server was replaced, some twice`(
    remembers: Bool
) throws {
    let file = try parsed(text)
    var ensemble = Ensemble(record: file, remembers: remembers)
    for id in [3, 1, 2, 5, 4] {
        try ensemble.change { try $0.replace([id]) }
        #expect(!ensemble.desired.isStale(file), "after \(id) was replaced")
    }
    #expect(ensemble.record.servers.map(\.id) == [6, 7, 8, 9])
    let before = ensemble.record
    try ensemble.change { try $0.adopt(file) }
    #expect(ensemble.record == before)
}

@Test func `an edit of the spec reaches the server that has replaced the old one`() throws {
    let file = try parsed(text)
    var ensemble = Ensemble(record: file)
    try ensemble.change { try $0.replace([3]) }
    var edited = file
    edited.servers[2].ports.client = 47003
    edited.servers[2].config = [ConfigEntry(key: "snapCount", value: "5")]
    try ensemble.change { try $0.adopt(edited) }
    let server = try #require(ensemble.record.servers.last)
    #expect(server.id == 5 && server.ports.client == 47003 && server.config.count == 1)
    #expect(server.ports.quorum == 46105, "only what was edited is changed")
    #expect(!ensemble.desired.isStale(edited))
}

@Test func `after add, remove and scale, the spec brings its servers back`() throws {
    let file = try parsed(text)
    var ensemble = Ensemble(record: file)
    try ensemble.change { try $0.remove([4]) }
    #expect(ensemble.desired.isStale(file))
    try ensemble.change { try $0.adopt(file) }
    #expect(ensemble.record.servers.map(\.id) == [1, 2, 3, 5], "id 4 is not used again")
    #expect(ensemble.record.servers.last?.ports.client == 46004)
    #expect(!ensemble.desired.isStale(file))
    try ensemble.change { try $0.add(1, isObserver: false) }
    try ensemble.change { try $0.scale(to: 5) }
    try ensemble.change { try $0.adopt(file) }
    #expect(ensemble.record.servers.map(\.id) == [1, 2, 3, 5] && !ensemble.desired.isStale(file))
}

@Test func `a new entry with the id of a replacement is refused, with a free id`() throws {
    var ensemble = Ensemble(record: try parsed("servers: [{id: 1}, {id: 2}, {id: 3}]"))
    try ensemble.change { try $0.replace([1]) }
    let error = #expect(throws: LauncherError.self) {
        try ensemble.change {
            try $0.adopt(parsed("servers: [{id: 1}, {id: 2}, {id: 3}, {id: 4}]"))
        }
    }
    #expect(error?.description.contains("change the id 4 in the spec to 5") == true)
    try ensemble.change { try $0.adopt(parsed("servers: [{id: 1}, {id: 2}, {id: 3}, {id: 5}]")) }
    #expect(ensemble.record.servers.map(\.id) == [2, 3, 4, 5])
}

@Test func `an edit and its undoing reach a server on a spare host`() throws {
    let text =
        "runtime: ssh\nservers: [{id: 1, host: a, zone: x}, {id: 2, host: b}, {id: 3, host: c}]"
    var ensemble = Ensemble(record: try parsed(text))
    try ensemble.change { try $0.replace(1, on: RepairSpec.Spare(host: "s", zone: "x")) }
    for zone in ["y", "x"] {
        try ensemble.change {
            try $0.adopt(parsed(text.replacing("zone: x", with: "zone: \(zone)")))
        }
        #expect(
            ensemble.record.servers.last?.zone == zone && ensemble.record.servers.last?.host == "s")
    }
}

@Test func `the deletion of an entry moves no port that another entry leaves open`() throws {
    let entries = (1...4).map { "{id: \($0), ports: {client: \(3000 + $0)}}" }
    var ensemble = Ensemble(record: try parsed("servers: [\(entries.joined(separator: ","))]"))
    let before = ensemble.record.servers.dropFirst().map(\.ports)
    try ensemble.change {
        try $0.adopt(parsed("servers: [\(entries.dropFirst().joined(separator: ","))]"))
    }
    #expect(ensemble.record.servers.map(\.ports) == before)
}

@Test(arguments: [([], [3, 5, 6]), ([6], [2, 3, 5]), ([3, 5], [2, 4, 6])] as [([Int], [Int])])
func `scale removes dead servers, then from the fullest zone, then the last places`(
    dead: [Int], left: [Int]
) throws {
    let entries = zip(1...5, "aabbc").map { "{id: \($0), zone: \($1)}" }
    var ensemble = Ensemble(record: try parsed("servers: [\(entries.joined(separator: ","))]"))
    try ensemble.change { try $0.replace([1]) }
    try ensemble.change {
        $0.serving = { Set(2...6).subtracting(dead) }
        try $0.scale(to: 3)
    }
    #expect(ensemble.record.servers.map(\.id) == left)
}

/// Returns an ensemble of five in which an earlier release has replaced the servers 1 and 2.
private func earlier(_ runtime: String) throws -> (ensemble: Ensemble, file: EnsembleSpec) {
    let entries = (1...5).map { runtime == "ssh" ? "{id: \($0), host: h\($0)}" : "{id: \($0)}" }
    let repair = runtime == "ssh" ? "repair: {spares: [s1, s2]}\n" : ""
    let file = try parsed(
        "runtime: \(runtime)\n\(repair)servers: [\(entries.joined(separator: ","))]")
    var ensemble = Ensemble(record: file)
    for id in [1, 2] {
        try ensemble.change {
            guard runtime == "ssh" else { return _ = try $0.replace([id]) }
            try $0.replace(id, on: RepairSpec.Spare(host: "s\(id)", zone: nil))
        }
    }
    for index in ensemble.record.servers.indices { ensemble.record.servers[index].succession = nil }
    return (ensemble, file)
}

@Test(arguments: ["process", "ssh", "docker"])
func `the places of an earlier release follow from hosts and ports, or are refused`(runtime: String)
    throws
{
    var (ensemble, file) = try earlier(runtime)
    #expect(!ensemble.desired.isStale(file))
    let whole = file
    file.servers.removeLast(2)
    if runtime == "docker" {
        // A new container has neither the name nor the port of the old one.
        let error = #expect(throws: LauncherError.self) {
            try ensemble.change { try $0.adopt(file) }
        }
        #expect(error?.remedies == [Remedy(.spec)])
        try ensemble.change { try $0.adopt(whole) }
    }
    try ensemble.change { try $0.adopt(file) }
    #expect(ensemble.record.servers.map(\.id) == [3, 6, 7])
    #expect(ensemble.record.servers.map(\.rank.place) == [3, 1, 2])
}

/// Whether a spec is refused that fits the record of an earlier release in two ways.
func refusesTwoReadings() throws -> Bool {
    var (ensemble, file) = try earlier("docker")
    file.servers.removeLast(2)
    return (try? ensemble.change { try $0.adopt(file) }) == nil
}

@Test func `the ensemble's folder stores former servers, and a note explains new ids`()
    throws
{
    let home = NSTemporaryDirectory() + "aviary-standin-\(UInt64.random(in: 0 ... .max))"
    defer { try? FileManager.default.removeItem(atPath: home) }
    let folder = EnsembleHome(home).folder("made")
    let spec = try parsed(text)
    var record = spec
    record.servers[0].id = 5
    record.servers[0].ports.client = 46005
    record.servers[0].dataDir = nil
    record.servers[0].succession = Succession(place: 1, chosen: [.client, .dataDir])
    record.servers.sort { $0.id < $1.id }
    try folder.store.update { $0.spec = record }
    try FileManager.default.createDirectory(
        atPath: folder.path + "/removed/1-100000007", withIntermediateDirectories: true)
    try folder.store.update { $0.rememberFormer(spec.servers[0]) }
    #expect(try folder.state.former.map(\.dataDir) == ["/disk/1"])
    #expect(
        try folder.state.meaning(of: spec).servers.map(\.ports.client)
            == record.servers.map(\.ports.client))
    let file = home + "/made.yaml"
    try text.write(toFile: file, atomically: true, encoding: .utf8)
    try folder.store.update { $0.rememberSpecFile(file) }
    #expect(try folder.state.staleSpecFile == nil)
    #expect(
        try folder.state.specStanding?.note(ensemble: "made", newIDs: [5])
            == "In \(file), server 1 is now server 5: an id is never used twice. The file needs no edit."
    )
    #expect(try folder.state.specStanding?.note(ensemble: "made", newIDs: []) == nil)
    #expect(try ["1", "5", "2", "9"].map(folder.state.server(named:)) == [5, 5, 2, 9])
}

@Test func `a server that was only removed gets no stand-in`() throws {
    var (ensemble, file) = try earlier("process")
    try ensemble.change { try $0.remove([3]) }
    file.servers.removeLast()
    try ensemble.change { try $0.adopt(file) }
    #expect(ensemble.record.servers.map(\.id) == [4, 6, 7, 8])
}
