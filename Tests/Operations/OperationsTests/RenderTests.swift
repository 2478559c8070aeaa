// The entrypoint's own planner reads the rendered files. The servers in its plans must be those of
// the spec.

import Foundation
import Messages
import Testing

@testable import Ensembles
@testable import Manifests
@testable import Specs

private func spec(_ text: String) throws -> EnsembleSpec {
    let (spec, problems) = SpecParser.parse(text, file: "orders.yaml", defaultName: "orders")
    return try #require(spec, "\(problems)")
}

private let five = """
    version: 1
    ensemble: orders
    config: {tickTime: 1000, 4lw.commands.whitelist: "srvr, mntr", snapCount: 5000}
    servers:
      - {id: 1, host: a.example.com, dataDir: /disk/zk}
      - {id: 2, host: b.example.com}
      - {id: 3, host: c.example.com, config: {jute.maxbuffer: 2097152}}
      - {id: 4, host: d.example.com, role: observer, ports: {client: 2190}}
    """

/// Returns the variables of a unit, as systemd reads them.
private func environment(_ unit: String) -> [String: String] {
    var variables: [String: String] = [:]
    for line in unit.split(separator: "\n") where line.hasPrefix("Environment=\"") {
        let word = line.dropFirst("Environment=\"".count).dropLast()
        let parts = word.split(separator: "=", maxSplits: 1)
        variables[String(parts[0])] = String(parts[1]).replacing("%%", with: "%")
    }
    return variables
}

@Test func `a unit starts the server that the spec describes`() throws {
    let files = try SystemdUnits.render(try spec(five), RenderOptions())
    #expect(files.prefix(4).map(\.name) == (1...4).map { "aviary-orders-\($0).service" })
    let third = try plan(environment(files[2].text))
    #expect(third.identity == "3\n")
    #expect(third.value("tickTime") == "1000")
    #expect(third.value("initLimit") == "10")
    #expect(third.value("snapCount") == "5000")
    #expect(third.value("4lw.commands.whitelist") == "srvr, mntr")
    #expect(third.value("jute.maxbuffer") == "2097152")
    #expect(third.value("dataDir") == "/var/lib/aviary/orders-3/data")
    #expect(third.members.contains("server.4=d.example.com:2888:3888:observer;2190"))
    #expect(files[2].text.contains("DynamicUser=yes"))
    let first = try plan(environment(files[0].text))
    #expect(first.value("dataDir") == "/disk/zk")
    #expect(first.value("jute.maxbuffer") == nil)
    #expect(files[0].text.contains("ReadWritePaths=\"-/disk/zk\""))
}

/// Returns the lines of a unit that hide folders from the server.
private func sandbox(_ text: String, binary: String = "/usr/local/bin/aviary") throws -> [String] {
    var options = RenderOptions()
    options.binary = binary
    return try SystemdUnits.render(try spec(text), options)[0].text.split(separator: "\n").map(
        String.init
    )
    .filter { ["Protect", "Private", "Dynamic", "ReadWrite"].contains(where: $0.hasPrefix) }
}

@Test func `a unit hides no folder that its server needs`() throws {
    let hidden = ["DynamicUser=yes", "ProtectSystem=strict", "ProtectHome=yes", "PrivateTmp=yes"]
    #expect(try sandbox("servers: 1\n") == hidden)
    // systemd empties a private /tmp at each stop, and would delete the data.
    #expect(
        try sandbox("servers: [{id: 1, dataDir: /tmp/zookeeper}]\n")
            == [
                "ReadWritePaths=\"-/tmp/zookeeper\"", "ProtectSystem=strict", "ProtectHome=yes",
                "PrivateTmp=no",
            ])
    #expect(try sandbox("servers: [{id: 1, dataLogDir: /var/tmp/log}]\n").last == "PrivateTmp=no")
    #expect(try sandbox("servers: [{id: 1, dataDir: /tmpfs/zk}]\n").last == "PrivateTmp=yes")
    // ReadWritePaths can open a folder in a read-only home, but not in a hidden one.
    #expect(
        try sandbox("servers: [{id: 1, dataDir: /home/zk/data}]\n").suffix(2)
            == ["ProtectHome=read-only", "PrivateTmp=yes"])
    let key = "servers: 1\nconfig: {ssl.keyStore.location: /root/key.pem}\n"
    #expect(try sandbox(key).contains("ProtectHome=read-only"))
    #expect(try sandbox("servers: 1\n", binary: "/home/a/aviary").contains("ProtectHome=read-only"))
    // The user that systemd creates always has a private /tmp.
    let temporary = try sandbox("servers: 1\nconfig: {ssl.keyStore.location: /tmp/key.pem}\n")
    #expect(temporary.first == "ProtectSystem=strict" && temporary.last == "PrivateTmp=no")
}

@Test func `percent signs and quotes have no special meaning in a unit`() throws {
    let odd = try spec("servers: 1\nconfig: {ssl.protocol: 'a%b\"c'}\n")
    let unit = try SystemdUnits.render(odd, RenderOptions())[0].text
    #expect(unit.contains(#"Environment="ZOO_CFG_ssl_protocol=a%%b\"c""#))
}

@Test func `compose makes new host names if the spec has only this machine`() throws {
    let text = try ComposeFile.render(.local(name: "local", count: 3), RenderOptions()).text
    #expect(text.contains("server.2=zoo2:2888:3888:participant;2181"))
    // As with 'aviary up', only this machine can reach its own servers.
    #expect(text.contains("ports: [\"127.0.0.1:2183:2181\"]"))
    let named = try spec("servers: [{id: 1, host: zk-a}, {id: 2, host: zk-b}, {id: 3, host: zk-c}]")
    let other = try ComposeFile.render(named, RenderOptions()).text
    #expect(other.contains("  zk-b:\n    <<: *server\n    hostname: zk-b\n"))
    #expect(other.contains("ports: [\"2182:2181\"]"))
}

@Test func `an address to listen at restricts the machine's port, not the container's`() throws {
    let text = "listen: 10.0.0.1\nservers: [{id: 1, ports: {secureClient: 42300}}]\n"
    let compose = try ComposeFile.render(try spec(text), RenderOptions()).text
    #expect(compose.contains("ports: [\"10.0.0.1:2181:2181\", \"10.0.0.1:42300:42300\"]"))
    #expect(compose.contains("server.1=zoo1:2888:3888:participant;2181\n"))
    let unit = try SystemdUnits.render(try spec(text), RenderOptions())[0].text
    #expect(unit.contains("Environment=\"ZOO_CFG_secureClientPortAddress=10.0.0.1\""))
    #expect(unit.contains(";10.0.0.1:"))
}

@Test func `a dollar sign has no special meaning in compose and Kubernetes files`() throws {
    let odd = try spec("servers: 1\nconfig: {ssl.keyStore.password: 'a$b$$c'}\n")
    #expect(
        try ComposeFile.render(odd, RenderOptions()).text
            .contains(#"ZOO_CFG_ssl_keyStore_password: "a$$b$$$$c""#))
    #expect(
        try KubernetesManifests.render(odd, RenderOptions()).text
            .contains(#"{name: ZOO_CFG_ssl_keyStore_password, value: "a$$b$$$$c"}"#))
}

@Test func `the number of servers is not in the template of the pods`() throws {
    func pods(_ text: String) throws -> String? {
        let all = try KubernetesManifests.render(try spec(text), RenderOptions()).text
        return all.components(separatedBy: "  template:\n").dropFirst().first
    }
    let one = try #require(try pods("servers: 1"))
    #expect(try pods("servers: [{id: 1}, {id: 2}, {id: 3, role: observer}]") == one)
    #expect(try pods("servers: 1\nconfig: {tickTime: 500}") != one)
}

@Test func `a file with logins is mounted like the files for TLS`() throws {
    let text = "servers: 1\nconfig: {java.security.auth.login.config: /etc/zookeeper/jaas.conf}\n"
    let mount = "target: \"/etc/zookeeper/jaas.conf\", read_only: true}"
    #expect(try ComposeFile.render(try spec(text), RenderOptions()).text.contains(mount))
    #expect(
        try KubernetesManifests.render(try spec(text), RenderOptions()).text
            .contains("--from-file=jaas.conf=/etc/zookeeper/jaas.conf"))
}

@Test func `pods need ids without gaps, and the same settings for all servers`() throws {
    #expect(throws: LauncherError.self) {
        try KubernetesManifests.render(
            try spec("servers: [{id: 1}, {id: 3}, {id: 4}]"), RenderOptions())
    }
    #expect(throws: LauncherError.self) {
        try KubernetesManifests.render(try spec(five), RenderOptions())
    }
}

@Test(arguments: [("orders", "orders"), ("Big_One.2", "big-one-2"), ("3rd", "zk-3rd")])
func `the name of an ensemble is turned into a valid name for a service`(
    name: String, service: String
) {
    #expect(KubernetesManifests.name(name) == service)
}

@Test func `manifests have a password only if the user names one`() throws {
    let five = EnsembleSpec.local(name: "orders", count: 5)
    #expect(!(try KubernetesManifests.render(five, RenderOptions()).text.contains("stringData")))
    let text = try KubernetesManifests.render(five, RenderOptions(authentication: "super:secret"))
        .text
    #expect(text.contains("credential: \"super:secret\""))
    let digest = OperatorCredential(authentication: "super:secret").digest
    #expect(text.contains("digest: \"\(digest)\""))
}

// MARK: TLS and metrics

private let encrypted = """
    ensemble: orders
    config:
      ssl.keyStore.location: /etc/zookeeper/server.pem
      ssl.trustStore.location: "/etc/trust us/ca.pem"
      ssl.keyStore.passwordPath: /other/server.pem
      metricsProvider.className: org.example.Provider
    servers:
      - {id: 1, host: a.example.com, ports: {secureClient: 2381}}
      - {id: 2, host: b.example.com, ports: {secureClient: 2381}}
      - {id: 3, host: c.example.com, ports: {secureClient: 2381}}
    """

@Test func `compose publishes the port for TLS and mounts the files`() throws {
    let text = try ComposeFile.render(try spec(encrypted), RenderOptions()).text
    #expect(text.contains("ZOO_CFG_secureClientPort: \"2381\""))
    #expect(text.contains("    security_opt: [\"label=disable\"]\n"))
    // Three hosts become one machine, which can publish the same port only once.
    #expect(text.contains("ports: [\"2183:2181\", \"2283:2381\", \"7002:7000\"]"))
    #expect(text.contains("# localhost:2281,localhost:2282,localhost:2283."))
    for path in ["/etc/zookeeper/server.pem", "/etc/trust us/ca.pem", "/other/server.pem"] {
        let mount = "{type: bind, source: \"\(path)\", target: \"\(path)\", read_only: true}"
        #expect(text.split(separator: "\n").count { $0 == "      - " + mount } == 3)
    }
    let distinct =
        encrypted
        .replacing(
            "b.example.com, ports: {",
            with: "b.example.com, ports: {client: 2190, metrics: 7100, "
        )
        .replacing(
            "c.example.com, ports: {secureClient: 2381",
            with: "c.example.com, ports: {client: 2191, metrics: 7101, secureClient: 2391"
        )
        .replacing("metrics: 7100, secureClient: 2381", with: "metrics: 7100, secureClient: 2390")
    let other = try ComposeFile.render(try spec(distinct), RenderOptions()).text
    #expect(other.contains("ports: [\"2191:2181\", \"2391:2391\", \"7101:7101\"]"))
}

@Test func `Kubernetes gets the ports for TLS and metrics, and the commands for the files`() throws
{
    let text = try KubernetesManifests.render(try spec(encrypted), RenderOptions()).text
    #expect(text.contains("clients connect to orders:2181, with TLS to orders:2381.\n"))
    #expect(text.contains("            - {name: client-tls, containerPort: 2381}\n"))
    #expect(text.contains("            - {name: metrics, containerPort: 7000}\n"))
    #expect(text.split(separator: "\n").count { $0 == "    - {name: client-tls, port: 2381}" } == 2)
    #expect(text.split(separator: "\n").count { $0.contains("ZOO_CFG_secureClientPort") } == 1)
    let providers = text.split(separator: "\n").filter { $0.contains("metricsProvider_className") }
    #expect(providers.count == 1 && providers[0].contains("org.example.Provider"))
    #expect(
        text.contains(
            """
            #   kubectl create secret generic orders-tls \\
            #     --from-file=server.pem=/etc/zookeeper/server.pem \\
            #     --from-file=ca.pem='/etc/trust us/ca.pem' \\
            #     --from-file=2-server.pem=/other/server.pem

            """))
    #expect(
        text.contains(
            "ZOO_CFG_ssl_keyStore_passwordPath, value: \"/run/aviary/files/2-server.pem\""))
    #expect(text.contains("        - {name: tls, secret: {secretName: orders-tls}}\n"))
}

@Test func `without TLS and metrics, the rendered files do not mention them`() throws {
    let plain = EnsembleSpec.local(name: "orders", count: 3)
    let texts = [
        try KubernetesManifests.render(plain, RenderOptions()).text,
        try ComposeFile.render(plain, RenderOptions()).text,
    ]
    for text in texts { #expect(!text.contains("-tls") && !text.contains("metrics")) }
}

@Test func `pods get the usual ports if the ports of the servers differ`() throws {
    let ports = KubernetesManifests.ports(
        of: try spec(
            """
            config: {ssl.keyStore.location: /k.pem}
            servers: [{id: 1, ports: {metrics: 7100}}, {id: 2}, {id: 3}]
            """))
    #expect(ports.secureClient == 2281)
    #expect(ports.metrics == 7100)
    let taken = try spec("servers: [{id: 1, host: a, ports: {client: 1, secureClient: 2181}}]")
    #expect(KubernetesManifests.ports(of: taken).secureClient == 2281)
}

@Test func `a unit and a mounted spec open the port for TLS`() throws {
    let unit = try SystemdUnits.render(try spec(encrypted), RenderOptions())[1].text
    let rendered = try plan(environment(unit))
    #expect(unit.contains("# The server's user must be able to read /etc/zookeeper/server.pem, "))
    let mounted = try plan(
        ["AVIARY_SPEC": "/spec.yaml", "ZOO_MY_ID": "2"], files: ["/spec.yaml": encrypted])
    for plan in [rendered, mounted] {
        #expect(plan.value("secureClientPort") == "2381")
        #expect(plan.value("metricsProvider.className") == "org.example.Provider")
        #expect(plan.value("metricsProvider.httpPort") == "7000")
    }
}

@Test(arguments: ["server.pem", "./tls/server.pem"])
func `files for TLS need absolute paths`(path: String) throws {
    let odd = try spec("servers: 1\nconfig: {ssl.keyStore.location: \"\(path)\"}\n")
    #expect(throws: LauncherError.self) { try ComposeFile.render(odd, RenderOptions()) }
    #expect(throws: LauncherError.self) { try KubernetesManifests.render(odd, RenderOptions()) }
}

// MARK: Joining

private let joining = [
    "ZOO_SERVERS": "server.1=zk-0.zk:2888:3888;2181 server.2=zk-1.zk:2888:3888;2181",
    "ZOO_CFG_reconfigEnabled": "true", "ZOO_STANDALONE_ENABLED": "false",
    "AVIARY_JOIN": "zk-2.zk:2888:3888;2181",
]

@Test func `a container that is in no list joins as an observer`() throws {
    let found = try plan(joining, host: "zk-2")
    #expect(found.identity == "3\n")
    #expect(found.members.contains("server.3=zk-2.zk:2888:3888:observer;2181"))
    #expect(found.members.count == 3)
}

@Test func `a container that is in the list does not join again`() throws {
    #expect(try plan(joining, host: "zk-1").members.count == 2)
}

@Test func `the list on the data volume shows whether a server is a member`() throws {
    let members = "server.1=zk-0.zk:2888:3888:participant;2181\n"
    var files = [
        "/data/zoo.cfg.dynamic.100000005": members, "/data/identity": "", "/datalog/identity": "",
        "/datalog/version-2": "",
    ]
    let former = try plan(joining, host: "zk-2", files: files)
    #expect(former.members.contains("server.3=zk-2.zk:2888:3888:observer;2181"))
    #expect(former.members.contains { $0.hasPrefix("server.1=") })
    #expect(former.members.count == 2)
    #expect(
        former.obsolete
            == ["/data/identity", "/data/zoo.cfg.dynamic.100000005", "/datalog/identity"])
    files["/data/zoo.cfg.dynamic.100000009"] =
        members + "server.3=zk-2.zk:2888:3888:participant;2181\n"
    let member = try plan(joining, host: "zk-2", files: files)
    #expect(member.value("dynamicConfigFile") == "/data/zoo.cfg.dynamic.100000009")
    #expect(member.obsolete.isEmpty)
}

@Test func `joining needs an id and reconfiguration`() {
    #expect(complaints(joining, host: "lost").contains("set ZOO_MY_ID"))
    var without = joining
    without["ZOO_CFG_reconfigEnabled"] = nil
    #expect(complaints(without, host: "zk-2").contains("reconfigEnabled=true"))
}
