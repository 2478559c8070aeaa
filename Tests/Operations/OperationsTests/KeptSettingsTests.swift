import Foundation
import Testing

@testable import ServerHosts
@testable import Takeover

/// What a takeover keeps of the old server: its options, and the units that ran beside it.
@Suite struct KeptSettingsTests {
    private static func java(_ options: [String], _ environment: [String] = [], in folder: String)
        -> ProcessImage
    {
        ProcessImage(
            words: ["java"] + options + [LocalServer.java, "zoo.cfg"], environment: environment,
            directory: folder)
    }

    private func withFolder(_ files: [String: String], _ body: (String) throws -> Void) throws {
        let folder = NSTemporaryDirectory() + "kept-\(UInt64.random(in: 0 ... .max))"
        defer { try? FileManager.default.removeItem(atPath: folder) }
        try FileManager.default.createDirectory(
            atPath: folder + "/run", withIntermediateDirectories: true)
        for (name, text) in files {
            try text.write(toFile: "\(folder)/\(name)", atomically: false, encoding: .utf8)
        }
        try body(folder)
    }

    @Test func `options come from all places of a JVM, and the last value counts`() throws {
        try withFolder(["args": "# -Dx=1\n-Db=file \"-Dc=it's me\"\n"]) { folder in
            let old = KeptSettingsTests.java(
                ["-Xmx1g", "-Dzookeeper.log.dir=/logs", "-Da=line", "@args", "-Dd=line"],
                [
                    "JAVA_TOOL_OPTIONS=-Da=tool -Dt='1 2'", "JDK_JAVA_OPTIONS=-Db=jdk -Dj=1",
                    "_JAVA_OPTIONS=-Dd=last", "JVMFLAGS=-Dunread=1",
                ], in: folder)
            let kept = ["-Dt=1 2", "-Dj=1", "-Da=line", "-Db=file", "-Dc=it's me", "-Dd=last"]
            #expect(old.serverOptions == kept && old.unknownOptions == nil)
            #expect(old.successor("aviary", "zoo.cfg").serverOptions == kept)
            let lost = KeptSettingsTests.java(["@gone"], in: folder)
            #expect(lost.unknownOptions?.contains("\(folder)/gone") ?? false)
        }
    }

    @Test func `an admin port that the old server does not have stays closed`() throws {
        try withFolder(["zoo.cfg": "dataDir=data\nclientPort=2181\n"]) { folder in
            func kept(_ ports: Set<Int>?, _ options: String...) -> [String] {
                var old = KeptSettingsTests.java(options, in: folder)
                old.ports = ports
                return old.successor("aviary", "zoo.cfg").serverOptions
            }
            let (closing, port) = (
                "-Dzookeeper.admin.enableServer=false", "-Dzookeeper.admin.serverPort=9090"
            )
            #expect(kept([2181]) == [closing] && kept([2181], closing) == [closing])
            #expect(kept([2181, 8080], port) == [port, closing])
            #expect(kept([2181, 9090], port) == [port])
            #expect(kept([2181, 8080]).isEmpty && kept([]).isEmpty && kept(nil).isEmpty)
        }
    }

    @Test func `only settings with an effect differ`() throws {
        try withFolder(["zoo.cfg": "dataDir=data\nsnapCount=7\n"]) { folder throws in
            func differences(_ options: [String], in place: String? = nil) throws -> String? {
                let usual = ["-Djute.maxbuffer=5000", "-Dzookeeper.snapCount=5", "-Dother=1"]
                let old = RunningSettings(KeptSettingsTests.java(usual, in: folder), "zoo.cfg")
                let new = RunningSettings(
                    KeptSettingsTests.java(options, in: place ?? folder), folder + "/zoo.cfg")
                return try #require(old).differences(to: try #require(new))
            }
            #expect(try differences(["-Djute.maxbuffer=0x1388"]) == nil)
            #expect(
                try differences(["-Dzookeeper.skipACL=yes"])
                    == "-Djute.maxbuffer, -Dzookeeper.skipACL")
            #expect(try differences(["-Djute.maxbuffer=5000"], in: "/") == "dataDir, dataLogDir")
        }
    }

    @Test(arguments: [true, false])
    func `units that stop with the server start again, also after a killed takeover`(
        canStart: Bool
    ) throws {
        try withFolder([:]) { root in
            let relations = [
                "zk.service": "BoundBy=a.service off.service\nRequiredBy=b.service",
                "a.service": "RequiredBy=c.service zk.service",
            ]
            var active: Set = ["zk.service", "a.service", "b.service", "c.service"]
            var started: [String] = []
            let host = HostSystem(root: root, isRoot: true) { words, _ in
                if words[1] == "start" { started += words.dropFirst(2) }
                if canStart { active.formUnion(started) }
                let unit = words.last ?? ""
                let state = "ActiveState=\(active.contains(unit) ? "active" : "inactive")\n"
                return CommandResult(output: state + (relations[unit] ?? ""), errors: "", code: 0)
            }
            try DependentUnits(unit: "zk.service", host: host).remember()
            active = ["b.service"]
            let next = DependentUnits(unit: "zk.service", host: host)
            try next.remember()
            #expect(((try? next.restart()) != nil) == canStart)
            #expect(started == ["a.service", "c.service"])
        }
    }
}
