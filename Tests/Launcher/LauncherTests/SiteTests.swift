// The launcher's assumptions about docker, ssh, login shells and systemd.

import Formats
import Foundation
import Messages
import Testing

@testable import ServerHosts
@testable import Specs

@Test func `a server in a container runs as the user that owns its folders`() {
    let own = "\(getuid()):\(getgid())"
    #expect(
        ContainerEngine(docker: "[name=seccomp,profile=default name=cgroupns]").userOptions
            == ["--user", own])
    // In a rootless engine, root is the current user, and all other ids belong to strangers.
    #expect(
        ContainerEngine(docker: "[name=seccomp name=rootless]").userOptions == ["--user", "0:0"])
    #expect(
        ContainerEngine(docker: "[name=userns]").userOptions
            == ["--user", own, "--userns", "host"])
    #expect(
        ContainerEngine(docker: "", podman: "true true").userOptions
            == ["--user", "0:0", "--security-opt", "label=disable"])
    #expect(ContainerEngine(docker: "", podman: "false false").userOptions == ["--user", own])
}

@Test(arguments: [
    ("/etc/k.pem", "type=bind,source=/etc/k.pem,target=/etc/k.pem,readonly"),
    ("/a,b/\"c\"", "type=bind,\"source=/a,b/\"\"c\"\"\",\"target=/a,b/\"\"c\"\"\",readonly"),
])
func `a file is mounted at its own path, whatever its name`(path: String, words: String) {
    #expect(DockerHost.mount(path) == words)
}

@Test func `a program beside servers in containers leaves nothing behind`() throws {
    let text = "ensemble: a\nruntime: docker\ndocker:\n  image: aviary:1\nservers: 3\n"
    let (spec, problems) = SpecParser.parse(text, file: "a.yaml", defaultName: "a")
    let server = ServerFolder.all(of: try #require(spec, "\(problems)"), in: "/home/a")[0]
    var container = NetworkContainer(beside: server)
    (container.files, container.folder) = (["/etc/k.pem"], "/backup")
    let words = container.words(["backup-observer", "/backup"], ["--user", "7:7"])
    #expect(words.starts(with: ["docker", "run", "--rm", "--interactive"]))
    #expect(
        words.suffix(5) == ["--entrypoint", "aviary", "aviary:1", "backup-observer", "/backup"])
    let command = words.joined(separator: " ")
    for part in [
        "--network aviary-a ", "--user 7:7", "source=/etc/k.pem,target=/etc/k.pem,readonly",
        "source=/backup,target=/backup --entry",
    ] { #expect(command.contains(part)) }
}

@Test func `ssh options in the spec come before the launcher's own`() throws {
    var settings = SSHSettings()
    settings.options = ["ConnectTimeout=30", "ServerAliveInterval=60"]
    let words = HostConnection.ssh("zk1", settings)
    for (theirs, ours) in [
        ("ConnectTimeout=30", "ConnectTimeout=5"),
        ("ServerAliveInterval=60", "ServerAliveInterval=5"),
    ] {
        let first = try #require(words.firstIndex(of: theirs))
        let second = try #require(words.firstIndex(of: ours))
        #expect(first < second)
    }
}

@Test(arguments: ["", "Welcome to zk1\n", "\n\n42 days up\nlast login: yesterday\n"])
func `text that a login prints before the greeting is skipped`(printed: String) throws {
    let whole = Array(printed.utf8) + HostMessage(words: HostConnection.greeting).bytes + [49]
    var received: [UInt8] = []
    for byte in whole.dropLast() {
        #expect(!HostConnection.skipLogin(&received))
        received.append(byte)
    }
    received.append(49)
    #expect(HostConnection.skipLogin(&received))
    #expect(try HostMessage.take(from: &received)?.words == HostConnection.greeting)
    #expect(received == [49])
}

@Test func `a login that prints too much text is refused`() {
    var received = [UInt8](repeating: 65, count: (1 << 20) + 1)
    #expect(HostConnection.skipLogin(&received))
    #expect(throws: LauncherError.self) { try HostMessage.take(from: &received) }
}

@Test func `a command reaches sh through any login shell`() {
    let name = "it's 100%"
    let command = HostProgram.shell("printf %s \(ShellWord.quoted(name))")
    for shell in ["sh", "bash", "dash"] where Command.run([shell, "-c", "true"]).code == 0 {
        #expect(Command.run([shell, "-c", command]).output == name)
    }
    // A missing program gives 127, whatever the login shell says. The sh of macOS gives 126.
    #expect(
        [126, 127].contains(Command.run(["sh", "-c", HostProgram.shell("exec '/no/such'")]).code))
}

@Test func `a logout ends the processes of users whom logind does not spare`() {
    let all = "b true\nas 0\nas 1 \"root\"\n"
    #expect(SystemdService.endsProcesses(of: "zk", all))
    #expect(!SystemdService.endsProcesses(of: "root", all))
    #expect(!SystemdService.endsProcesses(of: "zk", "b true\nas 1 \"web\"\nas 0\n"))
    #expect(!SystemdService.endsProcesses(of: "zk", "b false\nas 0\nas 0\n"))
}

@Test func `a status of systemd itself means that no program has run`() {
    #expect(SystemdService.failedStep("ExecMainStatus=203\n") == 203)
    #expect(SystemdService.failedStep("ExecMainStatus=1\n") == nil)
    #expect(SystemdService.failedStep("") == nil)
}

@Test func `the log of a unit reaches its file with every version of systemd`() {
    let service = SystemdService(path: "/var/lib/aviary/orders/1", id: 1)
    #expect(SystemdService.version("systemd 239 (239-82.el8)\n+PAM +AUDIT") == 239)
    #expect(SystemdService.version("systemd v256~rc3\n") == nil)
    #expect(SystemdService.version("") == nil)
    let log = "/var/lib/aviary/orders/1/server.log"
    let new = service.text("/bin/aviary", [])
    #expect(new.contains("StandardOutput=append:\(log)\n") && !new.contains("AVIARY_LOG_FILE"))
    let old = service.text("/bin/aviary", [], version: 239)
    #expect(old.contains("Environment=\"AVIARY_LOG_FILE=\(log)\"\n") && !old.contains("append:"))
}
