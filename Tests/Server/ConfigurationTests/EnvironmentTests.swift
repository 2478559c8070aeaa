// Environment variables with the names in Apache ZooKeeper's scripts.

import Configuration
import Testing

private func parse(
    _ variables: [String: String], _ lines: String = ""
) -> (ServerConfiguration, [String]) {
    let (configuration, problems) = ServerConfiguration.parse(
        "dataDir=/d\n" + lines, file: "zoo.cfg",
        environment: ServerEnvironment(variables: variables))
    return (configuration, problems.map(\.description))
}

@Test func `the environment can forbid new directories, whatever the file says`() {
    #expect(parse([:]).0.createsDirectories)
    #expect(parse(["ZOO_DATADIR_AUTOCREATE_DISABLE": ""]).0.createsDirectories)
    let (configuration, problems) = parse(
        ["ZOO_DATADIR_AUTOCREATE_DISABLE": "1"], "datadir.autocreate=true")
    #expect(!configuration.createsDirectories && problems == [])
}

@Test func `options for a JVM get one warning, without their values`() {
    let problems = parse([
        "JVMFLAGS": "-Xmx1g -XX:+UseG1GC -Djavax.net.ssl.keyStorePassword=secret -javaagent:/x.jar",
        "SERVER_JVMFLAGS": "-verbose:gc", "ZK_SERVER_HEAP": "500", "JMXPORT": "9", "HOME": "/",
    ]).1
    #expect(
        problems == [
            "environment: warning: accepted without effect, because there is no JVM and no "
                + "start script: -verbose:gc, -Xmx1g, -XX:+UseG1GC, "
                + "-Djavax.net.ssl.keyStorePassword, -javaagent:/x.jar, JMXPORT, ZK_SERVER_HEAP"
        ])
}

@Test func `a problem with an option of the process names the option, not the file`() {
    let problems = parse([
        "JVMFLAGS": "-Dzookeeper.foo=1 -Djute.maxbuffer=many -Dzookeeper.nio.numWorkerThreads=3 "
            + "-Dzookeeper.server.1=a:1:2"
    ]).1
    #expect(
        problems.map { $0.split(separator: ":")[0] } == [
            "-Dzookeeper.foo", "-Djute.maxbuffer", "-Dzookeeper.server.1",
            "-Dzookeeper.nio.numWorkerThreads",
        ])
    #expect(problems[0] == "-Dzookeeper.foo: warning: unknown key foo")
    #expect(problems[3].hasSuffix("-Dzookeeper.nio.numWorkerThreads"))
}

@Test func `the variables of a JVM count in its order, and those of a takeover last`() {
    let names = [
        "JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "JVMFLAGS", "_JAVA_OPTIONS", "AVIARY_JVMFLAGS",
    ]
    var variables: [String: String] = [:]
    for (place, name) in names.enumerated() {
        variables[name] = "-Djute.maxbuffer=\(1000 + place)"
        #expect(parse(variables).0.requestSizeMax == 1000 + place)
    }
    #expect(parse(variables).1.last?.hasSuffix("has other values: -Djute.maxbuffer") ?? false)
    #expect(parse(["JDK_JAVA_OPTIONS": "@options"]).1.last?.hasSuffix(": @options") ?? false)
}

@Test func `options keep their spaces and quotes`() {
    let words = ["-Da=CN=admin,O=My Company", "-Db=it's \"so\"", "-Dc=\\$x"]
    #expect(JavaWords.inVariable(JavaWords.variable(of: words)) == words)
    let file = "-Da=\"1 \\\n   2\" # -Db=1\r\n'-Dc=\\t#' -Dd=c:\\x"
    #expect(JavaWords.inFile(file) == ["-Da=1 2", "-Dc=\t#", "-Dd=c:\\x"])
}

@Test func `if both variables set an option, JVMFLAGS takes precedence`() {
    let configuration = parse([
        "JVMFLAGS": "-Djute.maxbuffer=2000", "SERVER_JVMFLAGS": "-Djute.maxbuffer=1000",
    ]).0
    #expect(configuration.requestSizeMax == 2000)
}
