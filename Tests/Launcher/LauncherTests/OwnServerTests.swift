// Checks that an answer comes from the right server if two ensembles can have the same ports.

import AviaryRecords
import Configuration
import Foundation
import Storage
import Testing

@testable import Ensembles
@testable import ServerHosts
@testable import ServerProbes
@testable import Specs

/// Runs the body with the first server of an ensemble that was never started.
///
/// Its home is deleted afterwards.
private func withServer(_ body: (ServerFolder) throws -> Void) throws {
    let path = NSTemporaryDirectory() + "aviary-own-\(UInt64.random(in: 0 ... .max))"
    defer { try? FileManager.default.removeItem(atPath: path) }
    let spec = EnsembleSpec.local(name: "one", count: 3)
    let folder = EnsembleHome(path).folder("one")
    try folder.store.update { $0.spec = spec }
    try POSIXFileSystem().makeDirectory(folder.path + "/1")
    try body(ServerFolder(spec.servers[0], of: spec, in: folder.path))
}

private let place = ProbeAddress(host: "localhost", port: 2181)

@Test func `a server is recognised by its process and its data directory`() throws {
    try withServer { server throws in
        let own = "clientPort=2181\ndataDir=\(server.dataDirectory)/version-2\ntickTime=2000\n"
        let other = own.replacing("/one/", with: "/two/")
        let running = AskedServer(place: place, files: server, pid: 7)
        #expect(running.mayAnswer && running.isOwn(own) && !running.isOwn(other))
        // The process holds the port, even if the server does not allow `conf`.
        #expect(running.isOwn(nil) && running.isOwn("conf is not executed because"))
        #expect(!AskedServer(place: place, files: server, pid: nil).mayAnswer)
    }
}

@Test func `a server that still runs from its former data directory is recognised`() throws {
    try withServer { server throws in
        try AtomicFile.write(
            Array("tickTime=2000\ndataDir=/former\n".utf8), to: server.stampPath,
            in: server.fileSystem)
        #expect(server.isDataDirectory(shownIn: "dataDir=/former/version-2\n") == true)
        #expect(server.isDataDirectory(shownIn: "dataDir=/foreign/version-2\n") == false)
        #expect(server.isDataDirectory(shownIn: "tickTime=2000\n") == nil)
    }
}

@Test func `a member without a record is recognised by its line in the configuration`() {
    let member = members([1, 2, 3]).members[0]
    let asked = AskedServer(place: place, member: member)
    let same = members([1, 2, 3]).text
    #expect(asked.isOwn(same))
    #expect(!asked.isOwn(same.replacing(":\(member.quorum.port):", with: ":1:")))
}

@Test func `the AdminServer gives the same facts as the client port`() {
    let fields = AdminFields(
        """
        {
          "version" : "3.9.5-x, built on y",
          "server_stats" : { "server_state" : "leader", "sizes" : [ 1, 2 ], "avg_latency" : 0.5 },
          "membership" : "server.1=a:1:2\\nversion=1",
          "error" : null
        }
        """)
    #expect(fields["server_state"] == "leader" && fields["avg_latency"] == "0.5")
    #expect(fields["version"] == "3.9.5-x, built on y" && fields["error"] == "null")
    #expect(fields["membership"] == "server.1=a:1:2\nversion=1")
    #expect(fields["nothing"] == nil && AdminFields("")["error"] == nil)
}

@Test func `the tail has the last lines of all logs, however long they are`() throws {
    try withServer { server throws in
        let long = String(repeating: "x", count: 50_000)
        let lines = (10..<20).map { "2026-01-01 00:00:\($0),000 \(long)\($0)" }
        try AtomicFile.write(
            Array((lines.joined(separator: "\n") + "\n").utf8), to: server.logPath,
            in: server.fileSystem)
        let tail = MergedLog.tail(3, of: [server], isColoured: false)
        #expect(tail.lines.map { $0.content.suffix(2) } == ["17", "18", "19"])
        #expect(MergedLog.tail(30, of: [server], isColoured: false).lines.count == 10)
        #expect(MergedLog.tail(0, of: [server], isColoured: false).lines.isEmpty)
    }
}
