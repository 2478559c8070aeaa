import EnsemblePlan
import Formats
import Foundation
import Messages
import ServerProbes
import Specs
import Testing

@testable import ServerHosts
@testable import Takeover

/// What `aviary takeover --services` writes and asks for.
@Suite struct TakeoverServicesTests {
    @Test func `a unit keeps its name and starts aviary`() {
        let text = UnitTakeover.text(
            ["/usr/bin/aviary", "server", "/etc/zoo 50%.cfg"],
            settings: ["User=zookeeper"])
        let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
        let starts = lines.filter { $0.hasPrefix("ExecStart=") }
        #expect(
            starts == [
                "ExecStart=", "ExecStart=\"/usr/bin/aviary\" \"server\" \"/etc/zoo 50%%.cfg\"",
            ])
        #expect(lines.contains("User=zookeeper"))
        // The old program's own commands must not end the new one.
        #expect(lines.contains("ExecStop=") && lines.contains("PIDFile="))
    }

    @Test func `the way back for an unseen host also names Debian's package`() {
        let words = ServerReplacement(at: 2181, by: .apache)
        #expect(words.text.contains("type this instead: apt install zookeeperd\n"))
    }

    @Test func `a unit belongs to a server only if it runs it`() {
        #expect(ServerStarter.runs(7, "MainPID=7\nSourcePath=\n"))
        #expect(!ServerStarter.runs(7, "MainPID=8\nSourcePath=/etc/init.d/ssh\n"))
        #expect(ServerStarter.runs(7, "MainPID=0\nSourcePath=/etc/init.d/zookeeper\n"))
        #expect(ServerStarter.runs(7, "MainPID=0\nSourcePath=/etc/rc.d/init.d/zookeeper\n"))
        #expect(!ServerStarter.runs(7, "MainPID=0\nSourcePath=\n"))
    }

    @Test func `a note about several servers is there once`() {
        var notes = ServerNotes()
        notes.add(["oraclePath has no effect", "a"], about: 1)
        notes.add(["oraclePath has no effect"], about: 2)
        notes.add(["oraclePath has no effect"], about: 4)
        #expect(
            notes.lines == ["server 1, 2, 4: oraclePath has no effect", "server 1: a"])
    }

    @Test func `the product of a process is known before it answers`() {
        let java = "java -cp x org.apache.zookeeper.server.quorum.QuorumPeerMain /etc/zoo.cfg"
        func product(_ line: String) -> ServerProduct? {
            LocalServer.product(in: line.split(separator: " ").map(String.init))
        }
        #expect(product(java) == .apache)
        #expect(product("/var/lib/aviary/bin/aviary server /etc/zoo.cfg") == .aviary)
        #expect(product("/var/lib/aviary/bin/aviary-130-1-2 server /etc/zoo.cfg") == .aviary)
        #expect(product("aviary status") == nil)
    }

    @Test func `a second takeover waits for the first one at the same port`() throws {
        let path = NSTemporaryDirectory() + "takeover-\(UInt64.random(in: 0 ... .max))"
        defer { try? FileManager.default.removeItem(atPath: path) }
        // Nothing was ever replaced there, so there is nothing to wait for.
        _ = try TakeoverLock(path, isCreating: false, seconds: 0)
        do {
            let lock = try TakeoverLock(path, isCreating: true, seconds: 0)
            for isCreating in [true, false] {
                #expect(throws: LauncherError.self) {
                    _ = try TakeoverLock(path, isCreating: isCreating, seconds: 0.05)
                }
            }
            _ = consume lock
        }
        // Another test may start a program now. That has the lock too, until it is a process of its
        // own.
        _ = try TakeoverLock(path, isCreating: false, seconds: 20)
    }

    @Test func `an archive of the engine gives the file in it`() {
        var archive = [UInt8](repeating: 0, count: 1024)
        archive.replaceSubrange(124..<135, with: Array("00000000003".utf8))
        archive.replaceSubrange(512..<515, with: [7, 8, 9])
        #expect(EngineConnection.firstFile(inArchive: archive) == [7, 8, 9])
        // A folder, a link, and an archive that was cut.
        for type in ["5", "2"] {
            var other = archive
            other[156] = UInt8(type.utf8.first ?? 0)
            #expect(EngineConnection.firstFile(inArchive: other) == nil)
        }
        #expect(EngineConnection.firstFile(inArchive: Array(archive[..<514])) == nil)
    }

    static let old = JSONValue(
        parsing: """
            {"Id": "0123456789abcdef", "Config": {"Hostname": "0123456789ab", "User": "",
             "Env": ["PATH=/bin", "ZOO_MY_ID=1"], "Cmd": ["zkServer.sh"], "Image": "zookeeper:3.9",
             "Labels": {"team": "a", "built": "x"}, "Volumes": {"/data": {}}},
             "HostConfig": {"Binds": ["/etc/zk:/conf"], "NetworkMode": "n1", "Memory": 9},
             "Mounts": [{"Type": "bind", "Destination": "/conf"},
                        {"Type": "volume", "Name": "v1", "Destination": "/data"}],
             "NetworkSettings": {"Networks": {"n2": {"Aliases": null},
                                              "n1": {"Aliases": ["zoo1", "0123456789ab"]}}}}
            """)
    static let defaults = JSONValue(
        parsing: """
            {"Env": ["PATH=/bin"], "Cmd": ["zkServer.sh"], "Labels": {"built": "x"}, "User": ""}
            """)

    @Test func `a container keeps what its user has chosen`() throws {
        let old = try #require(TakeoverServicesTests.old)
        let defaults = try #require(TakeoverServicesTests.defaults)
        let new = ContainerTakeover.description(old, defaults, image: "aviary", isWayBack: false)
        let body = new.body
        #expect(body["Image"]?.string == "aviary" && body["Cmd"] == nil && body["Hostname"] == nil)
        #expect(body["Env"] == .list([.string("ZOO_MY_ID=1")]))
        #expect(
            body["Labels"]
                == .object([
                    JSONValue.Field("team", .string("a")),
                    JSONValue.Field("aviary.takeover.image", .string("zookeeper:3.9")),
                ]))
        let host = body["HostConfig"]
        #expect(host?["Binds"] == .list([.string("/etc/zk:/conf"), .string("v1:/data")]))
        #expect(host?["Memory"]?.integer == 9)
        let network = body["NetworkingConfig"]?["EndpointsConfig"]?["n1"]
        #expect(network?["Aliases"] == .list([.string("zoo1")]))
        #expect(new.networks.map(\.name) == ["n2"])
    }

    @Test func `the user of files stays only if it is a number`() throws {
        let old = try #require(TakeoverServicesTests.old).setting(
            "Config", .object([JSONValue.Field("User", .string("1001"))]))
        let defaults = JSONValue.object([JSONValue.Field("User", .string("1001"))])
        let new = ContainerTakeover.description(old, defaults, image: "aviary", isWayBack: false)
        #expect(new.body["User"]?.string == "1001")
        let named = JSONValue.object([JSONValue.Field("User", .string("appuser"))])
        let other = ContainerTakeover.description(
            old.setting("Config", named), named, image: "aviary", isWayBack: false)
        #expect(other.body["User"] == nil)
    }

    @Test func `a newer image of Aviary keeps the way back`() throws {
        let old = try #require(TakeoverServicesTests.old)
        let labels = JSONValue.object([
            JSONValue.Field(ContainerTakeover.label, .string("zookeeper:3.9"))
        ])
        let config = JSONValue.object([
            JSONValue.Field("Image", .string("aviary:1")), JSONValue.Field("Labels", labels),
        ])
        let new = ContainerTakeover.description(
            old.setting("Config", config), .object([]), image: "aviary:2", isWayBack: false)
        #expect(new.body["Labels"] == labels && new.body["Image"]?.string == "aviary:2")
    }

    @Test func `a missing image is built or pulled, and compose files are named`() throws {
        func remedy(_ image: String, _ isOurs: Bool) -> String {
            ContainerTakeover.remedy(missing: image, isOurs: isOurs)
        }
        #expect(remedy("aviary", true).contains("docker build -f docker/Dockerfile -t aviary ."))
        #expect(!remedy("aviary", true).contains("pull"))
        #expect(remedy("registry.example.com/aviary:2", true).contains("docker pull 'registry."))
        #expect(remedy("zookeeper:3.9", false).hasSuffix("docker pull 'zookeeper:3.9'"))
        let labels = try #require(
            JSONValue(
                parsing: """
                    {"com.docker.compose.project.config_files": "/srv/compose.yaml",
                     "com.docker.compose.service": "zoo1"}
                    """))
        let notes = ContainerTakeover.notes(on: labels, image: "aviary")
        #expect(
            notes.count == 1 && notes[0].contains("In /srv/compose.yaml, write for the service"))
        #expect(ContainerTakeover.notes(on: .object([]), image: "aviary").isEmpty)
    }

    @Test func `a stopped container is found by the port that it would publish`() throws {
        let published = try #require(
            JSONValue(
                parsing: """
                    {"HostConfig": {"PortBindings": {"2181/tcp": [{"HostPort": "2191"}]}},
                     "Config": {"ExposedPorts": {"2181/tcp": {}}}}
                    """))
        func publishes(_ container: JSONValue, _ port: Int) -> Bool {
            ContainerTakeover.publishes(container, port, ["127.0.0.1"])
        }
        #expect(publishes(published, 2191) && !publishes(published, 2181))
        let own = published.setting("HostConfig", .object([]))
        #expect(publishes(own, 2181) && !publishes(own, 2191))
    }

    @Test(
        arguments: [
            (2191, "127.0.0.1", "a"), (2181, "172.17.0.2", "a"), (2181, "127.0.0.1", nil),
            (2181, "127.0.0.2", "b"), (2181, "127.0.0.3", "c"), (2182, "172.17.0.4", "d"),
        ] as [(Int, String, String?)])
    func `a container is found by its address, or by the one of its published port`(
        port: Int, address: String, name: String?
    ) throws {
        let containers = try #require(
            JSONValue(
                parsing: """
                    [{"Id": "c", "Ports": [{"PrivatePort": 2181, "PublicPort": 2181, "IP": "127.0.0.3"},
                                           {"PrivatePort": 2182, "PublicPort": 2182, "IP": "0.0.0.0"}]},
                     {"Id": "b", "Ports": [{"PrivatePort": 2181, "PublicPort": 2181, "IP": "127.0.0.2"}]},
                     {"Id": "a", "Ports": [{"PrivatePort": 2181, "PublicPort": 2191, "IP": "0.0.0.0"}],
                      "NetworkSettings": {"Networks": {"n": {"IPAddress": "172.17.0.2"}}}},
                     {"Id": "d", "Ports": [{"PrivatePort": 2182}],
                      "NetworkSettings": {"Networks": {"n": {"IPAddress": "172.17.0.4"}}}}]
                    """))
        let found = ContainerTakeover.listener(in: containers.elements, port, [address])
        #expect(found?["Id"]?.string == name)
    }

    @Test func `a volume for other files does not keep the data`() throws {
        let old = try #require(JSONValue(parsing: #"{"Mounts": [{"Destination": "/conf"}]}"#))
        for (path, outlives) in [("/data/version-2/log.1", false), ("/tmp/hsperfdata", true)] {
            let changes = try #require(JSONValue(parsing: #"[{"Path": "\#(path)", "Kind": 1}]"#))
            #expect(ContainerFiles.outlive(old, changes: changes) == outlives)
        }
    }

    @Test func `a volume without a name keeps its data`() throws {
        let host = JSONValue(parsing: #"{"Mounts": [{"Type": "volume", "Target": "/data"}]}"#)
        let old = try #require(TakeoverServicesTests.old).setting("HostConfig", host)
        let new = ContainerTakeover.description(old, .object([]), image: "aviary", isWayBack: false)
        let mounts = new.body["HostConfig"]?["Mounts"]?.elements ?? []
        #expect(mounts.map { $0["Source"]?.string } == ["v1"])
        #expect(new.body["HostConfig"]?["Binds"] == .list([]))
    }

    @Test(arguments: [
        "{\"a\": [1, -2, true, null, \"x\\n\\u00e9\\ud83d\\ude00\\\\\"], \"b\": {}}", "[]", " 7 ",
    ]) func `JSON is read as written`(text: String) throws {
        let value = try #require(JSONValue(parsing: text))
        #expect(JSONValue(parsing: value.text) == value)
    }

    @Test(arguments: ["", "{", "[1,]", "{\"a\" 1}", "\"", "\"\\ud83d\"", "nul", "1 2"])
    func `damaged JSON is refused`(text: String) { #expect(JSONValue(parsing: text) == nil) }

    @Test func `JSON may not be nested without end`() {
        #expect(JSONValue(parsing: String(repeating: "[", count: 100_000)) == nil)
    }
}
