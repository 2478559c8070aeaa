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
