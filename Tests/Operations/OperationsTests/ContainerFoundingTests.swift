// How many servers a container on an empty volume waits for.

import Testing

@testable import ContainerImage

/// Returns the key for the first pod of a stateful set, whose service has five addresses.
private func serverCount(_ changes: [String: String?] = [:]) throws -> String? {
    var variables = [
        "ZOO_SERVERS": "server.1=zk-0.zk:2888:3888;2181", "AVIARY_JOIN": "zk-0.zk:2888:3888;2181",
        "ZOO_CFG_reconfigEnabled": "true", "ZOO_STANDALONE_ENABLED": "false",
        "KUBERNETES_SERVICE_HOST": "10.96.0.1",
    ]
    for (name, value) in changes { variables[name] = value }
    var found = situation(variables, host: "zk-0")
    found.countHosts = { $0 == "zk" ? 5 : 0 }
    return try ContainerPlanner.plan(found).value("aviary.serverCount")
}

@Test func `a pod waits for all pods behind its service`() throws {
    #expect(try serverCount() == "5")
    #expect(try serverCount(["ZOO_CFG_aviary_serverCount": "3"]) == "3")
    // Outside of Kubernetes the rest of a host's name is no service.
    #expect(try serverCount(["KUBERNETES_SERVICE_HOST": nil]) == "1")
    #expect(try serverCount(["ZOO_CFG_reconfigEnabled": nil, "AVIARY_JOIN": nil]) == nil)
}

@Test func `a first start needs all voters, unless the user decides`() throws {
    let key = "aviary.firstStartNeedsAll"
    func value(_ more: [String: String]) throws -> String? {
        try plan(more.merging(["ZOO_SERVERS": officialServers]) { $1 }, host: "zoo1").value(key)
    }
    #expect(try value([:]) == "true")
    #expect(try value(["ZOO_CFG_reconfigEnabled": "true"]) == "true")
    #expect(try value(["ZOO_CFG_aviary_firstStartNeedsAll": "false"]) == "false")
    #expect(try value(["ZOO_CFG_aviary_serverCount": "2"]) == nil)
    #expect(try value(["JVMFLAGS": "-Dzookeeper.db.autocreate=false"]) == nil)
    #expect(try plan().value(key) == nil)
}

/// Returns the folder of the log; the volumes in `named` outlive the container.
private func logFolder(
    named: [String], _ files: [String] = [], _ variables: [String: String] = [:]
) throws -> String? {
    let anonymous = String(repeating: "a", count: 64)
    let lines = Set(["/data", "/datalog"] + named).map {
        "8 7 254:1 /volumes/\(named.contains($0) ? "one" : anonymous)/_data \($0) rw - ext4 /dev/a rw\n"
    }
    var all = ["/proc/self/mountinfo": lines.joined()]
    for file in files { all[file] = "" }
    return try plan(variables, files: all, folders: ["/datalog"]).value("dataLogDir")
}

@Test func `a new log lasts as long as the snapshots`() throws {
    #expect(try logFolder(named: ["/data"]) == "/data")
    #expect(try logFolder(named: ["/zk"], [], ["ZOO_DATA_DIR": "/zk"]) == "/zk")
    #expect(try logFolder(named: []) == "/datalog")
    #expect(try logFolder(named: ["/data", "/datalog"]) == "/datalog")
    #expect(try logFolder(named: ["/data"], [], ["ZOO_DATA_LOG_DIR": "/datalog"]) == "/datalog")
}

@Test func `an existing log stays where it is`() throws {
    #expect(try logFolder(named: ["/data"], ["/datalog/version-2/log.1"]) == "/datalog")
    #expect(try logFolder(named: ["/data", "/datalog"], ["/data/version-2/log.1"]) == "/data")
}
