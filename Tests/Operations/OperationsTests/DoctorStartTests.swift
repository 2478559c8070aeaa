// The findings of check and doctor about servers that cannot start.

import Foundation
import Testing

@testable import EnsembleDoctor
@testable import ServerHosts
@testable import Specs

/// Returns the findings after this change to the facts of a healthy ensemble.
private func findings(_ change: (inout DoctorFacts) -> Void) -> [Finding] {
    var facts = DoctorTests.healthy
    change(&facts)
    return Doctor.examine(facts)
}

@Test func `a taken port names the other ensemble's server and the command that stops it`() throws {
    let found = findings { facts in
        facts.servers[0].isRunning = false
        facts.servers[0].mode = nil
        facts.servers[0].takenPorts = [
            ServerFacts.TakenPort(
                name: "client", port: 2181,
                holder: PortHolder(server: 3, of: "beta"))
        ]
    }
    let port = try #require(found.first { $0.code == "port-taken" })
    #expect(
        port.text == "port 2181, the client port of server 1, is taken by server 3 of beta")
    #expect(port.remedy.plainText == "aviary down --ensemble beta")
}

@Test func `a failed start is explained even if the other servers were stopped with it`()
    throws
{
    let found = findings { facts in
        facts.servers[1].isRunning = false
        facts.servers[1].mode = nil
        facts.servers[1].isStoppedOnPurpose = true
        facts.servers[1].failure = "zoo.cfg: error: there is no file /k"
    }
    let down = try #require(found.first { $0.code == "server-down" })
    #expect(down.severity == .error)
    #expect(down.text.hasSuffix("zoo.cfg: error: there is no file /k"))
}

@Test func `different binaries are reported`() {
    let found = findings { $0.servers[2].binary = "/opt/aviary-0.2" }
    #expect(found.map(\.code) == ["binaries-differ"])
    #expect(found.first?.text.contains("3 from /opt/aviary-0.2") == true)
}

@Test func `only hosts that are other machines need a runtime`() throws {
    func problem(_ text: String) throws -> String? {
        let (spec, problems) = SpecParser.parse(text, file: "a.yaml", defaultName: "a")
        return SpecVisit.problemOfHosts(try #require(spec, "\(problems)"))
    }
    let hosts = "servers:\n  - {id: 1, host: a.nosuch.invalid}\n  - {id: 2, host: 192.0.2.1}\n"
    let found = try #require(try problem(hosts))
    #expect(found.hasPrefix("Servers 1, 2 cannot start here: 192.0.2.1, a.nosuch.invalid are not"))
    #expect(found.hasSuffix("runtime: ssh"))
    #expect(try problem("runtime: ssh\n" + hosts) == nil)
    #expect(
        try problem("servers:\n  - {id: 1, host: 127.0.0.3}\n  - {id: 2, host: '::1'}\n") == nil)
}

@Test func `the reason for a failed start is never taken from an earlier start`() throws {
    let home = NSTemporaryDirectory() + "aviary-start-\(UUID().uuidString)"
    defer { try? FileManager.default.removeItem(atPath: home) }
    let spec = EnsembleSpec.local(name: "one", count: 1)
    let folder = ServerFolder(spec.servers[0], of: spec, in: home)
    try FileManager.default.createDirectory(atPath: folder.path, withIntermediateDirectories: true)
    func write(_ log: String) throws {
        try log.write(toFile: folder.logPath, atomically: true, encoding: .utf8)
    }
    #expect(folder.failureToStart == nil)
    try write("zoo.cfg: error: there is no file /k\n")
    #expect(folder.failureToStart == "zoo.cfg: error: there is no file /k")
    try folder.markLog()
    try write("zoo.cfg: error: there is no file /k\nINFO binding\nINFO stopping\n")
    #expect(folder.failureToStart == nil)
}
