// The ports that a container opens, and variables whose effect is not the obvious one.

import Testing

// MARK: A port for TLS alone

/// Servers whose clients use only TLS.
///
/// The images that the variables come from would open no other port.
private let secured: [[String: String]] = [
    ["ZOOKEEPER_SECURE_CLIENT_PORT": "2281"],
    [
        "ZOO_CFG_EXTRA": "secureClientPort=2281", "ZOO_MY_ID": "1",
        "ZOO_SERVERS": "server.1=zoo1:2888:3888 server.2=zoo2:2888:3888",
    ],
    [
        "ZOO_CFG_EXTRA": "secureClientPort=2281 reconfigEnabled=true", "ZOO_MY_ID": "3",
        "ZOO_SERVERS": "server.1=zoo1:2888:3888 server.2=zoo2:2888:3888",
        "AVIARY_JOIN": "zoo3:2888:3888",
    ],
]

@Test(arguments: secured)
func `next to a port for TLS alone, plain connections can only come from the container itself`(
    variables: [String: String]
) throws {
    let plan = try plan(variables)
    #expect(plan.value("secureClientPort") == "2281")
    #expect(plan.value("clientPort") == "2181")
    #expect(plan.value("clientPortAddress") == "127.0.0.1")
    #expect(!plan.members.contains { $0.contains(";") })
    #expect(plan.client == ("127.0.0.1", 2181))
    #expect(plan.notes.contains { $0.contains("without TLS are accepted at 127.0.0.1:2181 only") })
}

@Test func `the list of servers can contain a port for TLS`() throws {
    let servers = "server.1=zoo1:2888:3888:participant;;2281 server.2=zoo2:2888:3888;;2281"
    let listed = try plan(["ZOO_MY_ID": "1", "ZOO_SERVERS": servers])
    #expect(listed.value("clientPortAddress") == "127.0.0.1")
    #expect(listed.client == ("127.0.0.1", 2181))
    let own = "dataDir=/d\nadmin.enableServer=false\n" + servers.replacing(" ", with: "\n")
    let adopted = try plan(files: ["/conf/zoo.cfg": own, "/d/myid": "2"])
    #expect(adopted.health == .tls(host: "localhost", port: 2281))
}

@Test func `if the port for TLS is 2181, the plain port is another one`() throws {
    let plan = try plan(["ZOOKEEPER_SECURE_CLIENT_PORT": "2181"])
    #expect(plan.value("clientPort") == "2182")
    #expect(plan.value("clientPortAddress") == "127.0.0.1")
}

@Test(arguments: [
    ["ZOOKEEPER_SECURE_CLIENT_PORT": "2281", "ZOOKEEPER_CLIENT_PORT": "2181"],
    ["ZOO_TLS_CLIENT_ENABLE": "yes", "ZOO_PORT_NUMBER": "2181"],
    [
        "ZOO_MY_ID": "1", "ZOO_SERVERS": officialServers, "ZOO_CFG_EXTRA": "secureClientPort=2281",
    ],
    // The images that these variables come from open 2181 by default.
    ["ZOO_CFG_EXTRA": "secureClientPort=2281"],
    ["ZOO_CFG_secureClientPort": "2281", "ZOO_STANDALONE_ENABLED": "no", "ZOO_MY_ID": "1"],
    ["ZOO_TLS_CLIENT_ENABLE": "yes", "ZOO_TLS_PORT_NUMBER": "2281"],
    [
        "ZOO_TLS_CLIENT_ENABLE": "yes", "ZOO_TLS_PORT_NUMBER": "2281", "ZOO_SERVER_ID": "1",
        "ZOO_SERVERS": "zk1:2888:3888,zk2:2888:3888",
    ],
])
func `a plain port is open if the variables ask for it`(variables: [String: String]) throws {
    let plan = try plan(variables)
    #expect(plan.value("clientPortAddress") == nil)
    #expect(plan.client == ("localhost", 2181))
}

@Test func `the port variable of the 3.4 image has no effect if the list has ports`() throws {
    let plan = try plan([
        "ZOO_PORT": "2182", "ZOO_MY_ID": "1", "ZOO_SERVERS": officialServers,
    ])
    #expect(plan.value("clientPort") == nil)
    #expect(plan.notes.contains { $0.hasPrefix("ZOO_PORT=2182 has no effect") })
    let old = [
        "ZOO_PORT": "2182", "ZOO_MY_ID": "1", "ZOO_SERVERS": "server.1=a:1:2 server.2=b:1:2",
    ]
    #expect(plan.client.port == 2181)
    #expect(try clientPort(old) == 2182)
}

private func clientPort(_ variables: [String: String]) throws -> Int {
    try plan(variables).client.port
}

// MARK: Quotes

@Test(arguments: ["\"", "'"])
func `quotes that a YAML list has left are not part of a value`(quote: String) throws {
    let plan = try plan([
        "ZOO_SERVERS": quote + officialServers + quote, "ZOO_MY_ID": quote + "2" + quote,
        "ZOO_CFG_EXTRA": quote + "snapCount=7 tickTime=500" + quote,
        "ZOO_CFG_ssl_keyStore_password": quote + "x" + quote,
    ])
    #expect(plan.members.count == 3)
    #expect(plan.identity == "2\n")
    #expect(plan.value("snapCount") == "7")
    #expect(plan.value("tickTime") == "500")
    #expect(plan.notes.contains("ZOO_SERVERS is read without the quotes around its value"))
    // These quotes may belong to the password.
    #expect(plan.value("ssl.keyStore.password") == quote + "x" + quote)
}

// MARK: Options for a Java machine

@Test func `options for a Java machine reach the server in the scripts' order`() throws {
    let plan = try plan([
        "JVMFLAGS":
            "-Dzookeeper.snapCount=111 -Dzookeeper.tickTime=777 -Dzookeeper.admin.enableServer=false",
        "SERVER_JVMFLAGS": "-Xmx512m -Dzookeeper.snapCount=222",
        "KAFKA_OPTS": "-Dzookeeper.skipACL=yes",
    ])
    #expect(plan.variables["SERVER_JVMFLAGS"] == "")
    let flags = plan.variables["JVMFLAGS"] ?? ""
    #expect(flags.hasPrefix("-Dzookeeper.skipACL=yes -Xmx512m -Dzookeeper.snapCount=222 "))
    // zoo.cfg overrides options, so a default must not be in it.
    #expect(plan.value("snapCount") == nil && plan.value("admin.enableServer") == nil)
    #expect(plan.value("tickTime") == "2000")
    let notes = plan.notes.joined(separator: "\n")
    #expect(notes.contains("KAFKA_OPTS, SERVER_JVMFLAGS, JVMFLAGS: these work only in the file: "))
    #expect(notes.contains("no JVM and no start script: -Xmx512m"))
}

// MARK: Confluent's names

@Test(arguments: [
    "ZOOKEEPER_SSL_CRL", "ZOOKEEPER_SSL_OCPS", "ZOOKEEPER_SSL_OCSP", "ZOOKEEPER_SSL_QUORUM_CRL",
    "ZOOKEEPER_SSL_QUORUM_OCPS",
])
func `a certificate check that does not exist is refused under every name`(name: String) throws {
    #expect(complaints([name: "true"]).contains("revoked certificates cannot be"))
    #expect(complaints([name: "true"]).hasPrefix(name))
    #expect(complaints([name: "false"]).isEmpty)
}

@Test func `an ensemble with Confluent's variables has the limits of Confluent's image`() throws {
    let servers = ["ZOOKEEPER_SERVER_ID": "1", "ZOOKEEPER_SERVERS": "a:1:2;b:1:2;c:1:2"]
    #expect(try plan(servers).value("initLimit") == "10")
    #expect(try plan(servers).value("syncLimit") == "5")
    let own = servers.merging(["ZOOKEEPER_SYNC_LIMIT": "3", "ZOO_INIT_LIMIT": "7"]) { $1 }
    #expect(try plan(own).value("initLimit") == "7")
    #expect(try plan(own).value("syncLimit") == "3")
}
