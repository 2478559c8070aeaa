// The operator's credential, and what servers know about it.

import AviaryRecords
import Configuration
import Foundation
import Messages
import Storage
import Testing

@testable import EnsemblePlan
@testable import Ensembles
@testable import ServerHosts
@testable import Specs

@Test func `a credential has the digest that every ZooKeeper client computes`() {
    let credential = OperatorCredential(authentication: "super:secret")
    #expect(credential.digest == "super:lK75jTNcA+U9vtVEw5vB51mj/w4=")
}

@Test func `members can be changed only with an operator, unless the spec forbids it`() throws {
    var state = EnsembleState(folder: EnsembleFolder("made", home: "/none"))
    var spec = EnsembleSpec.local(name: "made", count: 1)
    func text() -> String {
        ServerFolder(spec.servers[0], of: spec, in: "/made", given: state.given(of: spec))
            .configurationText
    }
    #expect(!text().contains("reconfigEnabled"))
    #expect(!text().contains("aviary.ensemble"))
    state.begin(spec, startsAll: true)
    let digest = try #require(state.credential?.digest)
    #expect(state.credential?.authentication.count == "super:".count + 48)
    #expect(text().contains("reconfigEnabled=true\nstandaloneEnabled=false\n"))
    #expect(text().contains("superDigest=\(digest)\n"))
    let identity = try #require(state.identity)
    #expect(identity.hasPrefix("made.") && identity.count == "made.".count + 16)
    state.begin(spec, startsAll: true)
    #expect(state.identity == identity && state.credential?.digest == digest)
    #expect(text().contains("aviary.ensemble=\(identity)\ndb.autocreate=false\n"))
    spec.config = [ConfigEntry(key: "reconfigEnabled", value: "false")]
    #expect(text().contains("reconfigEnabled=false\n"))
}

@Test func `a server keeps the digest of an operator whose credential is lost`() throws {
    let home = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
    try FileManager.default.createDirectory(
        at: home.appending(path: "lost"), withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: home) }
    let folder = EnsembleFolder("lost", home: home.path)
    let spec = EnsembleSpec.local(name: "lost", count: 2)
    var state = try folder.store.update { $0.begin(spec, startsAll: true) }
    func server(_ place: Int) -> ServerFolder {
        ServerFolder(spec.servers[place], of: spec, in: folder.path, given: state.given(of: spec))
    }
    let before = server(0).stamp
    try server(0).write(in: POSIXFileSystem())
    #expect(!state.isCredentialLost)
    try FileManager.default.removeItem(at: home.appending(path: "lost/operator"))
    state = try folder.state
    #expect(state.isCredentialLost)
    // The digest is still in the zoo.cfg of the first server, so the second one gets it, too.
    #expect(server(0).stamp == before)
    #expect(server(1).configurationText.contains("superDigest="))
    try FileManager.default.removeItem(at: home.appending(path: "lost/1/zoo.cfg"))
    #expect(server(0).configurationText.contains("reconfigEnabled=true\nstandaloneEnabled=false\n"))
    #expect(!server(0).configurationText.contains("superDigest"))
}

@Test func `with a new credential, every server restarts before anything else changes`() {
    let committed = members([1, 2, 3])
    var view = running(committed, leader: 1)
    for id in ([1, 2, 3] as [Int64]).map(ServerID.init) {
        view.update(id) { server in
            server.isCurrent = false
            server.pending = [SettingChange(OperatorCredential.digestKey, "old", "new")]
        }
    }
    let plan = ChangePlan.make(view, goal(members([1, 2, 3, 4])))
    #expect(
        deeds(plan) == [
            "restart 2", "restart 3", "hand-over 3", "restart 1", "start-joiner 4", "add 4",
        ])
    #expect(plan?.entries.allSatisfy { $0.margin.mayFail != nil } ?? false)
}

@Test func `a single server learns a new credential only with an accepted outage`() {
    var view = running(members([1]), leader: 1)
    view.update(ServerID(1)) { server in
        server.isCurrent = false
        server.pending = [SettingChange(OperatorCredential.digestKey, "old", "new")]
    }
    var desired = goal(members([1, 2, 3]))
    let advice = ChangePlan.make(view, desired)?.obstacle?.advice
    #expect(advice == "To let clients wait, repeat your command with --accept-outage")
    desired.isOutageAccepted = true
    #expect(deeds(ChangePlan.make(view, desired)).prefix(2) == ["restart 1", "start-joiner 2"])
}
