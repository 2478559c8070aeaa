// The way to ask a container's server about its health, however it was started.

import Testing

@testable import ContainerImage
@testable import ServerProbes

/// Returns the files in `/proc` for processes with these command lines.
private func processes(_ lines: [Int: String], files: [String: String] = [:]) -> [String: String] {
    var all = files
    for (pid, line) in lines {
        let words = line.split(separator: " ").map { $0 + "\0" }
        all["/proc/\(pid)/cmdline"] = words.joined()
        all["/proc/\(pid)/cgroup"] = "0::/\n"
    }
    all["/proc/self/cgroup"] = "0::/\n"
    return all
}

private let ownFile = "dataDir=/d\nclientPort=2199\n"

@Test(arguments: [
    "aviary entrypoint zkServer.sh start-foreground /x/my.cfg",
    "/docker-entrypoint.sh zkServer.sh --config /x start-foreground my.cfg",
    "/apache-zookeeper-3.9.4-bin/bin/zkServer.sh --config /x start-foreground my.cfg",
    "aviary server /x/my.cfg",
])
func `the arguments of the running server show which zoo.cfg it uses`(line: String) throws {
    for lines in [[1: line], [1: "sh -c start.sh", 7: "tail -f /dev/null", 12: line]] {
        let files = processes(lines, files: ["/x/my.cfg": ownFile])
        let running = try ContainerPlanner.running(in: situation(files: files))
        #expect(running?.health == .words(host: "localhost", port: 2199))
        // 'zkServer.sh status' asks this server.
        let status = try plan(words: ["zkServer.sh", "status"], files: files)
        #expect(status.health == .words(host: "localhost", port: 2199))
        #expect(status.action == .showStatus(configuration: "/x/my.cfg"))
    }
}

@Test func `other programs and other containers' servers are not taken for the server`() throws {
    var files = processes([
        1: "sh", 2: "aviary entrypoint zkCli.sh ls /", 3: "zkServer.sh status", 4: "aviary health",
        5: "java -jar zkServer.sh", 6: "aviary entrypoint zkServer.sh start",
    ])
    #expect(ContainerProcess.server(in: situation(files: files)) == nil)
    files["/proc/9/cmdline"] = "aviary\0entrypoint\0"
    files["/proc/9/cgroup"] = "0::/../another\n"
    #expect(ContainerProcess.server(in: situation(files: files)) == nil)
    files["/proc/9/cgroup"] = "0::/\n"
    #expect(ContainerProcess.server(in: situation(files: files))?.pid == 9)
}

@Test func `a command that names a configuration means its server, not the running one`() throws {
    let own = ["/srv/1/zoo.cfg": "dataDir=/srv/1/d\n", "/x/my.cfg": ownFile]
    var files = processes([1: "sh", 12: "aviary server /x/my.cfg"], files: own)
    files["/proc/12/environ"] = "HOME=/\0"
    let words = ["zkCleanup.sh", "-n", "3"]
    #expect(try plan(words: words, files: files).storage == ["/d", "/d"])
    let named = ["ZOOCFGDIR": "/srv/1"]
    #expect(try plan(named, words: words, files: files).storage == ["/srv/1/d", "/srv/1/d"])
    // So it also works outside a container, where nothing else says which server is meant.
    var machine = situation(named, words: words, files: files)
    machine.isContainer = false
    #expect(try ContainerPlanner.plan(machine).storage == ["/srv/1/d", "/srv/1/d"])
    machine.variables = [:]
    #expect(throws: ContainerProblems.self) { try ContainerPlanner.plan(machine) }
}

@Test(arguments: [
    ("", ContainerHealth.http(host: "localhost", port: 8080)),
    (
        "admin.serverAddress=127.0.0.1\nadmin.serverPort=9000\n",
        .http(host: "127.0.0.1", port: 9000)
    ),
    ("admin.enableServer=false\n", .tls(host: "localhost", port: 2281)),
    (
        "admin.enableServer=false\nmetricsProvider.httpPort=7001\nmetricsProvider.className="
            + "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider\n",
        .http(host: "localhost", port: 7001)
    ),
    ("clientPort=2181\n", .words(host: "localhost", port: 2181)),
])
func `without a plain port in zoo.cfg, the health check uses another way`(
    lines: String, way: ContainerHealth
) throws {
    let file = "dataDir=/d\nsecureClientPort=2281\n" + lines
    #expect(try plan(files: ["/conf/zoo.cfg": file]).health == way)
}
