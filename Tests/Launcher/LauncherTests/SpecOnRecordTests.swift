// The spec of a running ensemble, the file that it came from, and ids that were used before.

import Formats
import Foundation
import Messages
import Testing

@testable import EnsemblePlan
@testable import Ensembles
@testable import Specs

private func parsed(_ text: String) throws -> EnsembleSpec {
    try #require(SpecParser.parse(text, file: "a.yaml", defaultName: "made").spec)
}

private func desired(_ spec: EnsembleSpec, former: [Int] = []) -> DesiredState {
    DesiredState(spec, replacing: spec, formerIDs: former) { _ in true }
}

/// An ensemble after one server was replaced, one was rolled, and settings were edited by hand.
private var lived: EnsembleSpec {
    var spec = EnsembleSpec.local(name: "made", count: 3)
    spec.servers[2] = ServerSpec(
        id: 6, host: "localhost", isObserver: false,
        ports: Ports(client: 2186, quorum: 2893, election: 3893, admin: 8085), arePortsChosen: true,
        config: [ConfigEntry(key: "snapCount", value: "5000")])
    spec.servers[0].binary = "/new"
    spec.servers[0].rollMark = "1f"
    spec.config = [
        ConfigEntry(key: "maxClientCnxns", value: "90"),
        ConfigEntry(key: "4lw.commands.whitelist", value: "srvr, mntr"),
    ]
    return spec
}

@Test func `a plan for the spec of the running ensemble has no changes`() throws {
    let other = try parsed(lived.yaml)
    #expect(SpecDifference.between(lived, other).allSatisfy { $0.kind == .run })
    var wanted = desired(lived)
    #expect(!wanted.isStale(other))
    try wanted.adopt(other)
    #expect(SpecDifference.between(lived, wanted.spec) == [])
    #expect(wanted.spec.servers[0].binary == "/new")
    #expect(!wanted.isStale(try parsed(lived.json.text)))
}

@Test func `a spec file is stale if it would change the ensemble`() throws {
    let file = try parsed("servers: [{id: 1}, {id: 2}, {id: 3}]\n")
    let three = EnsembleSpec.local(name: "made", count: 3)
    #expect(!desired(three).isStale(file))
    #expect(desired(EnsembleSpec.local(name: "made", count: 4)).isStale(file))
    var edited = three
    edited.config = [ConfigEntry(key: "snapCount", value: "5")]
    #expect(desired(edited).isStale(file))
    // The third server has another id by now, but it is the same server.
    var replaced = three
    replaced.servers[2].id = 4
    #expect(!desired(replaced, former: [3]).isStale(file))
}

@Test func `the ensemble's folder stores the path of the spec`() throws {
    let home = NSTemporaryDirectory() + "aviary-spec-\(UInt64.random(in: 0 ... .max))"
    defer { try? FileManager.default.removeItem(atPath: home) }
    let folder = EnsembleHome(home).folder("made")
    try folder.store.update { $0.spec = EnsembleSpec.local(name: "made", count: 3) }
    #expect(try folder.state.specFile == nil && folder.state.staleSpecFile == nil)
    let file = home + "/a file.yaml"
    try folder.store.update { $0.rememberSpecFile(file) }
    #expect(
        try folder.state.specFile == file && folder.state.staleSpecFile == nil,
        "there is no such file")
    try "servers: 3\n".write(toFile: file, atomically: true, encoding: .utf8)
    #expect(try folder.state.staleSpecFile == nil)
    try "servers: 5\n".write(toFile: file, atomically: true, encoding: .utf8)
    #expect(try folder.state.staleSpecFile == file)
}

@Test func `the id of a former member is not used again while its files exist`() throws {
    var three = EnsembleSpec.local(name: "made", count: 3)
    three.servers[2].id = 6
    let file = try parsed("servers: [{id: 1}, {id: 2}, {id: 3}]\n")
    var two = three
    two.servers.removeLast()
    var wanted = desired(two, former: [3, 6])
    try wanted.adopt(file)
    #expect(wanted.spec.servers.map(\.id) == [1, 2, 7] && wanted.standIns == [3: 7])
    // This plan is older, and has the old id for a new server.
    let error = #expect(throws: LauncherError.self) { try desired(two, former: [3]).check(file) }
    #expect(error?.code == .wrong && error?.description.contains("id 3") == true)
    // The user has deleted the files.
    var free = desired(three)
    try free.adopt(file)
    #expect(free.spec.servers.map(\.id) == [1, 2, 3])
}

@Test func `a number in a spec means the existing servers, and new ones get new ids`() throws {
    var three = EnsembleSpec.local(name: "made", count: 3)
    three.servers[2].id = 6
    var wanted = desired(three, former: [3, 4])
    #expect(!wanted.isStale(try parsed("servers: 3\n")))
    try wanted.adopt(try parsed("servers: 5\n"))
    #expect(wanted.spec.servers.map(\.id) == [1, 2, 6, 7, 8])
    #expect(wanted.spec.servers[3].ports.client == 2184)
    try wanted.adopt(try parsed("servers: 2\n"))
    #expect(wanted.spec.servers.map(\.id) == [1, 2])
    #expect(try parsed("servers: 3\n").naming(three).servers.map(\.id) == [1, 2, 6])
    #expect(try parsed("servers: [{id: 9}]\n").naming(three).servers.map(\.id) == [9])
}

@Test func `after id 255 was used, free lower ids come first, and then higher ones`() throws {
    let three = EnsembleSpec.local(name: "made", count: 3)
    var wanted = desired(three, former: [4, 255])
    try wanted.add(1, isObserver: false)
    #expect(wanted.spec.servers.map(\.id) == [1, 2, 3, 5])
    var full = desired(three, former: Array(4...255))
    try full.add(1, isObserver: false)
    #expect(full.spec.servers.map(\.id) == [1, 2, 3, 256])
}

extension DesiredState {
    /// Whether a spec file would change the ensemble, or cannot be applied any more.
    func isStale(_ file: EnsembleSpec) -> Bool { !SpecStanding("", file, self).changes.isEmpty }
}
