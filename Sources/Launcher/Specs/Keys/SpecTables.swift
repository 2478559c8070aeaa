// The keys of a spec. Their order is that of the record, whose text releases compare with each other.

import Configuration
import Formats

extension EnsembleSpec {
    static let keys: SpecKeys<Self> = [
        .basic("version", SpecForm(json: .fields(["const": .integer(1)]))) { _ in .integer(1) }
            .means("The version of this format."),
        .basic("ensemble", .name) { .string($0.name) }
            .means("The name; the file's base name if absent."),
        .basic("runtime", .choice(SpecParser.runtimes)) { .string($0.runtime.rawValue) }
            .means("What starts the servers.", default: "process"),
        .field("docker", \.image, .docker, .setting, word: "image") { $0.image }
            .means("For runtime docker."),
        .field("ssh", \.ssh, .ssh)
            .means("For runtime ssh: how the servers' hosts are reached."),
        .field("serviceUser", \.serviceUser, .flag(onlyFor: .ssh), .setting, isKept: true)
            .means("Whether servers on hosts run as a user of their own."),
        .field("supervise", \.supervise, .flag(), .reach, isKept: true)
            .means("Whether a supervisor stays in the background and restarts servers."),
        .field("repair", \.repair, .repair, .reach)
            .means("Whether the supervisor replaces a server that stays away."),
        .field("backup", \.backup, .backup)
            .means("The backup that the supervisor keeps running: a folder, or the long form."),
        .field("applications", \.applications, .applications, isKept: true)
            .means("The only clients that are served, each with its subtree. off serves all."),
        .field("listen", \.listen, .address, isKept: true)
            .means("Where the servers listen: 127.0.0.1 for this machine, 0.0.0.0 for all."),
        .field("ports", \.portBase, .portBase, isKept: true)
            .means("The first port; all others follow from it."),
        .field("tls", \.tls, .tls, .setting, isKept: true) { $0.tls?.text ?? "off" }
            .means("TLS at all ports. auto: aviary makes certificates. manual: config has them."),
        .field("config", \.config.unlessEmpty, .config)
            .means("Keys of zoo.cfg."),
        .basic("servers", .servers) { .list($0.servers.map($0.json(of:))) }
            .means("A number of servers, or their list."),
    ]
}

extension ServerSpec {
    static let keys: SpecKeys<Self> = [
        .basic("id", .number(0...Int.max)) { .integer($0.id) }
            .means("No two may differ by a multiple of 256."),
        .basic("host", .text, .place) { .string($0.host) }
            .means("Where the other servers reach it.", default: "localhost"),
        .basic("clientHost", .text, .place) { $0.clientHost.map(JSONValue.string) }
            .means("Where it serves clients, if not at host (runtime external)."),
        .basic("role", .choice(SpecParser.roles), .place) { .string($0.role) }
            .means("An observer does not vote.", default: "participant"),
        .basic("ports", .ports) { .object($0.ports.named.map { .init($0, .integer($1)) }) }
            .means("Servers of one host count up from the usual ports."),
        .field("dataDir", \.dataDir, .folder, .directory)
            .means("The folder for snapshots."),
        .field("dataLogDir", \.dataLogDir, .folder, .directory)
            .means("The folder for transaction logs. Default: dataDir."),
        .field("config", \.config.unlessEmpty, .config, word: "own")
            .means("Keys of zoo.cfg."),
        .field("binary", \.binary, .string(nil), .run),
        .field("listen", \.listen, .address)
            .means("The address at which it listens, if not the ensemble's."),
        .field("roll", \.rollMark, .string(nil), .run),
        .field("zone", \.zone, .string(.of("string", "integer")) { $0.token($1, $2) }, .reach)
            .means("A name for the hosts that can fail together."),
        .field("priority", \.priority, .number(0...1000), .reach)
            .means("The supervisor lets the voter with the highest one lead."),
        .field("group", \.group, .number(0...Int(Int32.max)), .place)
            .means("Its group in a hierarchical quorum."),
        .field("weight", \.weight, .number(0...1_000_000), .place)
            .means("The weight of its vote in the group."),
        .field("place", \.succession, .succession),
    ]

    var role: String { isObserver ? "observer" : "participant" }
}

extension SSHSettings {
    static let keys: SpecKeys<Self> = [
        .field("directory", \.namedDirectory, .hostFolder, .directory)
            .means(
                "The folder on each host for the program and the ensembles.",
                default: Self().directory),
        .field("user", \.user, .word, .reach)
            .means("The user on the hosts. Default: that of ssh."),
        .field("sudo", \.namedSudo, .flag(), .reach) { "\($0.sudo)" }
            .means("Whether the user becomes root by sudo."),
        .field("binary", \.binary, .text, .reach)
            .means("The program to put on the hosts, if not the one that is running."),
        .field("port", \.port, .number(1...65535), .reach)
            .means("The port of sshd. Default: that of ssh."),
        .field("identity", \.identity, .text, .reach)
            .means("A file with the key."),
        .field("options", \.options.unlessEmpty, .sshOptions, .reach, word: "option")
            .means("More options, as after ssh -o."),
    ]

    private var namedDirectory: String? {
        get { directory }
        set { directory = newValue ?? directory }
    }

    private var namedSudo: Bool? {
        get { sudo ? true : nil }
        set { sudo = newValue == true }
    }
}

extension Array {
    fileprivate var unlessEmpty: Self? {
        get { isEmpty ? nil : self }
        set { self = newValue ?? [] }
    }
}

extension SpecForm {
    static let name = text.with("pattern", .string("^[A-Za-z0-9_-][A-Za-z0-9._-]{0,127}$"))
    static let servers = either(
        number(1...255).means("The number of voting servers on localhost."),
        list(of: Self(json: .fields(["$ref": .string("#/$defs/server")])))
            .with("minItems", .integer(1)).with("maxItems", .integer(256)))
    static let ports = map([
        ("client", port.means("For clients; usually 2181.")),
        ("quorum", port.means("For the followers of a leader; usually 2888.")),
        ("election", port.means("For elections; usually 3888.")),
        ("admin", port.means("For HTTP commands and the console; usually 8080.")),
        ("secureClient", port.means("A second client port, with TLS; usually 2281.")),
        ("metrics", port.means("For Prometheus; usually 7000.")),
    ])
    static let docker = map([("image", text.means("The containers' image.", default: "aviary"))])
    static let repair = map([
        ("after", text.means("How long a server must be away; at least 15s.", default: "10m")),
        ("budget", number(1...100).means("The most repairs in a day.", default: "2")),
        ("spares", of("array").means("Hosts, each a name or {host, zone}.")),
    ]).with("type", of("boolean", "object").json["type"])
    static let backup = map([
        ("folder", text.means("On the machine of the active supervisor.")),
        ("command", text.means("Reads the backup as a tar stream.")),
        ("keep", text.means("How far back the folder reaches, such as 7d. Default: no limit.")),
        (
            "rotate",
            text.means(
                "After this time the stream ends, and the command starts again. Default: 5m for rclone and similar programs."
            )
        ),
        ("trial", text.means("The time between two trial restores.", default: "1h")),
    ])
    static let tls = map([
        ("certificates", choice(["auto", "manual"]).means("Who makes them.", default: "auto")),
        ("plainClients", flag.means("Whether clients without TLS are still served.")),
        ("lifetime", text.means("Of a server's certificate: 10s to 3650d.", default: "365d")),
        ("names", list(of: text).means("Further hosts in the certificate of each server.")),
    ])
    static let application = map(
        [
            (
                "path",
                texts.with("pattern", .string("^(/[^/]+)+$")).means(
                    "The subtree it owns, or a list.")
            ),
            ("reads", texts.means("The applications whose world-readable znodes it may read.")),
            ("certificate", texts.means("Its subjects. Default without login: CN=NAME.")),
            ("login", texts.means("Its SASL or Kerberos names.")),
            ("quota", quota.means("The hard limits of each subtree.")),
        ])
    static let quota = map([
        ("znodes", number(1...Int.max).means("The most znodes.")),
        ("bytes", of("integer", "string").means("The most data, such as 500MB.")),
    ])
    private static let texts = of("string", "array").with("items", text.json)
}
