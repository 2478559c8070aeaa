// The id of a container's server, existing files, specs, and the arguments of a container.

import Testing

@testable import ContainerImage

// MARK: Identity

@Test func `a missing id is an error that says what to set`() {
    let said = complaints(["ZOO_SERVERS": officialServers])
    #expect(said.contains("Set ZOO_MY_ID to one of: "))
    #expect(said.contains("1, 2, 3"))
}

@Test func `the host name selects the server with the same host in the list`() throws {
    #expect(try plan(["ZOO_SERVERS": officialServers], host: "zoo3").identity == "3\n")
    let kubernetes =
        "server.7=zk-0.zk.default.svc:2888:3888;2181 server.8=zk-1.zk.default.svc:2888:3888;2181"
    #expect(try plan(["ZOO_SERVERS": kubernetes], host: "zk-1").identity == "8\n")
}

@Test func `an ordinal counts from zero, ids from one`() throws {
    let servers = "server.1=10.0.0.1:2888:3888;2181 server.2=10.0.0.2:2888:3888;2181"
    #expect(try plan(["ZOO_SERVERS": servers], host: "zk-1").identity == "2\n")
    #expect(complaints(["ZOO_SERVERS": servers], host: "zk-7").contains("ZOO_MY_ID"))
}

@Test func `ids can count from zero, like ordinals`() throws {
    let servers = (0...2).map { "server.\($0)=10.0.0.\($0 + 1):2888:3888;2181" }
    let list = ["ZOO_SERVERS": servers.joined(separator: " ")]
    #expect(try plan(list, host: "zk-0").identity == "0\n")
    #expect(try plan(list, host: "zk-2").identity == "2\n")
    let named = list.merging(["ZOO_MY_ID": "0"]) { $1 }
    #expect(try plan(named, host: "zk-2").identity == "0\n")
    let joining = list.merging(
        ["AVIARY_JOIN": "zk-3:2888:3888;2181", "ZOO_RECONFIG_ENABLED": "yes"]) { $1 }
    #expect(try plan(joining, host: "zk-3").value("server.3") == "zk-3:2888:3888:observer;2181")
}

@Test func `ids can be above 255, as long as session ids differ`() throws {
    func servers(_ second: Int) -> [String: String] {
        ["ZOO_MY_ID": "1", "ZOO_SERVERS": "server.1=a:1:2;3 server.\(second)=b:1:2;3"]
    }
    #expect(try plan(servers(300)).members.count == 2)
    #expect(complaints(servers(257)).contains("server ids 1 and 257"))
    #expect(complaints(["ZOO_MY_ID": "-1"]).hasPrefix("ZOO_MY_ID=-1: "))
}

@Test func `the id in the environment overrides the host name`() throws {
    #expect(
        try plan(["ZOO_SERVERS": officialServers, "ZOO_MY_ID": "1"], host: "zoo3").identity == "1\n"
    )
}

@Test func `an id that differs from the data volume's is refused`() {
    let said = complaints(
        ["ZOO_SERVERS": officialServers, "ZOO_MY_ID": "2"], files: ["/data/myid": "1\n"])
    #expect(said.contains("server 2 (id from ZOO_MY_ID)"))
    #expect(said.contains("belongs to server 1 (id from /data/myid)"))
    #expect(said.contains("ZOO_MY_ID=1"))
    let byHost = complaints(
        ["ZOO_SERVERS": officialServers], host: "zoo2", files: ["/data/myid": "1"])
    #expect(byHost.contains("id from the host name zoo2"))
}

@Test func `the id on the data volume is enough, and is not written again`() throws {
    let plan = try plan(["ZOO_SERVERS": officialServers], files: ["/data/myid": "3\n"])
    #expect(plan.identity == nil)
    #expect(plan.notes.contains("server 3 (id from /data/myid)"))
}

@Test func `an id that is not in the list is refused`() {
    #expect(
        complaints(["ZOO_SERVERS": officialServers, "ZOO_MY_ID": "4"])
            .contains("not among the servers (1, 2, 3)"))
    #expect(
        complaints(["ZOO_SERVERS": officialServers], files: ["/data/myid": "x"]).contains(
            "/data/myid"))
}

@Test func `a server with an id but without a list reports that it runs standalone`() throws {
    let plan = try plan(["ZOO_MY_ID": "2"])
    #expect(plan.identity == "2\n")
    #expect(plan.notes.contains { $0.contains("runs standalone") })
}

@Test func `a single server that can grow is server 1 of its list`() throws {
    let plan = try plan(["ZOO_STANDALONE_ENABLED": "false", "ZOO_MY_ID": "1"])
    #expect(plan.members == ["server.1=localhost:2888:3888;2181"])
    #expect(plan.identity == "1\n")
}

// MARK: Ports

@Test func `a missing client port becomes 2181, with a note`() throws {
    let plan = try plan([
        "ZOO_MY_ID": "1", "ZOO_SERVERS": "server.1=a:2888:3888 server.2=b:2888:3888",
    ])
    #expect(plan.value("clientPort") == "2181")
    #expect(plan.notes.contains { $0.contains("has no client port") })
}

@Test func `settings for listening in the environment stay as they are`() throws {
    let plan = try plan([
        "ZOO_MY_ID": "1", "ZOO_SERVERS": officialServers, "ZOO_LISTEN_ALLIPS_ENABLED": "no",
    ])
    #expect(plan.value("quorumListenOnAllIPs") == "false")
}

// MARK: Existing files

@Test func `a generated zoo.cfg is made again, so a changed environment has an effect`() throws {
    let first = try plan(["ZOO_TICK_TIME": "1000"])
    let written = first.files.first { $0.path == "/conf/zoo.cfg" }?.text ?? ""
    #expect(written.hasPrefix(ContainerPlanner.mark))
    let second = try plan(["ZOO_TICK_TIME": "4000"], files: ["/conf/zoo.cfg": written])
    #expect(second.value("tickTime") == "4000")
}

@Test func `the user's own zoo.cfg stays as it is`() throws {
    let own = "dataDir=/store\nclientPort=2199\nserver.1=a:1:2\nserver.2=b:1:2\n"
    let plan = try plan(
        ["ZOO_TICK_TIME": "4000", "ZOO_MY_ID": "2"], files: ["/conf/zoo.cfg": own])
    #expect(plan.files == [ContainerPlan.File(path: "/store/myid", text: "2\n")])
    #expect(plan.action == .serve(configuration: "/conf/zoo.cfg"))
    #expect(plan.client.port == 2199)
    #expect(plan.notes.contains { $0.contains("without ZOO_TICK_TIME") })
    #expect(complaints([:], files: ["/conf/zoo.cfg": own]).contains("ZOO_MY_ID"))
}

@Test func `the folder and the name of the configuration can be chosen`() throws {
    #expect(
        try plan(["ZOO_CONF_DIR": "/etc/zk"]).action == .serve(configuration: "/etc/zk/zoo.cfg"))
    let named = try plan(
        words: ["zkServer.sh", "--config", "/c", "start-foreground", "my.cfg"],
        files: ["/c/my.cfg": "dataDir=/d\nclientPort=1\n"])
    #expect(named.action == .serve(configuration: "/c/my.cfg"))
    #expect(complaints(words: ["zkServer.sh", "start-foreground", "/x.cfg"]).contains("/x.cfg"))
}

@Test func `changed members are stored with the data, and override the environment`() throws {
    let variables = [
        "ZOO_MY_ID": "1", "ZOO_SERVERS": officialServers, "ZOO_CFG_EXTRA": "reconfigEnabled=true",
    ]
    let first = try plan(variables)
    #expect(first.action == .serve(configuration: "/data/zoo.cfg"))
    #expect(first.members.count == 3)
    let grown =
        officialServers.split(separator: " ").joined(separator: "\n")
        + "\nserver.4=zoo4:2888:3888:participant;2181"
    let second = try plan(
        variables,
        files: [
            "/data/myid": "1\n", "/data/zoo.cfg.dynamic.100000000": "server.1=old:1:2;3",
            "/data/zoo.cfg.dynamic.20000000a": grown, "/data/zoo.cfg.dynamic.next": "junk",
        ])
    #expect(second.members.isEmpty)
    #expect(second.value("dynamicConfigFile") == "/data/zoo.cfg.dynamic.20000000a")
    #expect(second.value("clientPort") == nil)
}

// MARK: Specs

private let spec = """
    version: 1
    config: {tickTime: 1500}
    servers:
      - {id: 4, host: zk-0.zk, config: {snapCount: 77}}
      - {id: 5, host: zk-1.zk, dataDir: /five}
      - {id: 6, host: zk-2.zk, role: observer}
    """

@Test func `a mounted spec is a configuration, and the host name selects the server`() throws {
    let plan = try plan(["AVIARY_SPEC": "/spec.yaml"], host: "zk-1", files: ["/spec.yaml": spec])
    #expect(plan.value("server.6") == "zk-2.zk:2888:3888:observer;2181")
    #expect(plan.value("tickTime") == "1500")
    // These values are the same if the spec is rendered, or started by the launcher.
    #expect(plan.value("initLimit") == "10")
    #expect(plan.value("syncLimit") == "5")
    #expect(plan.value("4lw.commands.whitelist")?.contains("mntr") == true)
    #expect(plan.value("dataDir") == "/five")
    #expect(plan.value("snapCount") == nil)
    #expect(plan.files.last == ContainerPlan.File(path: "/five/myid", text: "5\n"))
}

@Test func `the environment overrides the spec`() throws {
    let plan = try plan(
        [
            "AVIARY_SPEC": "/spec.yaml", "ZOO_MY_ID": "4", "ZOO_TICK_TIME": "100",
            "ZOO_SYNC_LIMIT": "3",
        ],
        files: ["/spec.yaml": spec])
    #expect(plan.value("syncLimit") == "3")
    #expect(plan.value("tickTime") == "100")
    #expect(plan.value("snapCount") == "77")
    #expect(plan.identity == "4\n")
}

@Test func `a mistake in a spec is shown with its line`() {
    let said = complaints(
        ["AVIARY_SPEC": "/s.yaml"], files: ["/s.yaml": "version: 1\nservres: 3\n"])
    #expect(said.contains("/s.yaml:2:1: error:"))
    #expect(complaints(["AVIARY_SPEC": "/none.yaml"]).contains("Mount it there"))
}

@Test(arguments: ["servers: 3", "servers: [{id: 1}, {id: 2, host: localhost}]"])
func `a spec whose servers are all on localhost is refused`(servers: String) {
    let said = complaints(
        ["AVIARY_SPEC": "/s.yaml", "ZOO_MY_ID": "1"], files: ["/s.yaml": "version: 1\n\(servers)\n"]
    )
    #expect(said.hasPrefix("/s.yaml: its "))
    #expect(said.contains("Give each server a 'host'"))
}

@Test(arguments: ["servers: 1", "servers: [{id: 1, host: 127.0.0.1}, {id: 2, host: 127.0.0.1}]"])
func `a single server and servers on the host's network are accepted`(servers: String) throws {
    let plan = try plan(
        ["AVIARY_SPEC": "/s.yaml", "ZOO_MY_ID": "1"], files: ["/s.yaml": "version: 1\n\(servers)\n"]
    )
    #expect(plan.action == .serve(configuration: "/conf/zoo.cfg"))
}

// MARK: Arguments

@Test(arguments: [
    [], ["zkServer.sh", "start-foreground"],
    ["/apache-zookeeper/bin/zkServer.sh", "start-foreground"],
    ["start-foreground"], ["zkServer.sh"], ["/etc/confluent/docker/run"],
    ["docker-entrypoint.sh", "zkServer.sh", "start-foreground"],
])
func `several forms of arguments start a server`(words: [String]) throws {
    #expect(try plan(words: words).action == .serve(configuration: "/conf/zoo.cfg"))
}

@Test func `other arguments give other actions`() throws {
    let members = ["ZOO_MY_ID": "1", "ZOO_SERVERS": officialServers]
    let status = try plan(members, words: ["zkServer.sh", "status"])
    #expect(status.action == .showStatus(configuration: "/conf/zoo.cfg"))
    #expect(status.files.isEmpty)
    #expect(try plan(words: ["zkServer.sh", "version"]).action == .showVersion)
    #expect(
        try plan(words: ["zkCli.sh", "-server", "a:1", "ls", "/"]).action
            == .shell(["-server", "a:1", "ls", "/"]))
    #expect(try plan(words: ["status", "--json"]).action == .subcommand(["status", "--json"]))
    #expect(try plan(words: ["aviary", "cli"]).action == .subcommand(["cli"]))
    #expect(try plan(words: ["sh", "-c", "ls"]).action == .execute(["sh", "-c", "ls"]))
    #expect(
        try plan(words: ["zkServer.sh", "start"]).action == .start(configuration: "/conf/zoo.cfg"))
    #expect(try plan(words: ["zkServer.sh", "stop"]).action == .stop)
    #expect(try plan(words: ["zkCleanup.sh", "-n", "3"]).action == .purge(keeping: 3))
    #expect(complaints(words: ["zkCleanup.sh", "-n", "2"]).contains("3 or more"))
    #expect(complaints(words: ["zkServer.sh", "sing"]).contains("no command sing"))
}
