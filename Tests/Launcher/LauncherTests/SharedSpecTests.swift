// A spec that a team shares, and keys that a newcomer guesses.

import Testing

@testable import Specs

private func parse(_ text: String) -> (spec: EnsembleSpec?, problems: [SpecProblem]) {
    let folders = SpecFolders(spec: "/team/shop", home: "/home/ann")
    return SpecParser.parse(text, file: "zk.yaml", defaultName: "zk", folders: folders)
}

@Test(arguments: [
    ("data/3", "/team/shop/data/3"), ("./data/", "/team/shop/data"), ("../zk", "/team/zk"),
    ("~/zk", "/home/ann/zk"), ("/var/zk", "/var/zk"),
])
func `a folder starts at the spec or at the home`(path: String, absolute: String) {
    let spec = parse("backup: \(path)\nservers: [{id: 1, dataDir: \(path)}]").spec
    #expect(spec?.servers.first?.dataDir == absolute && spec?.backup?.folder == absolute)
}

@Test(arguments: [
    ("servers: [{id: 1, dataDir: ~bob/zk}]", "must begin with / or ~/"),
    ("servers: [{id: 1, dataDir: $HOME/zk}]", "must begin with / or ~/"),
    ("runtime: ssh\nservers: [{id: 1, dataLogDir: ~/zk}]", "it is on another host"),
    ("servers: [{id: 1, dataDir: d}, {id: 2, dataDir: /team/shop/d}]", "the same directory"),
    ("backup: false\nservers: 3", "For none, remove the key"),
    ("backup: s3://bucket/zk\nservers: 3", "a folder of this machine"),
    ("name: shop\nservers: 3", "did you mean ensemble?"),
    ("tickTime: 500\nservers: 3", "write config: {tickTime: …}"),
    ("observers: 2\nservers: 3", "role: observer"),
    ("clientPort: 2181\nservers: 3", "ports: 2181"),
    ("dataDir: /d\nservers: 3", "servers: [{id: 1, dataDir: …}]"),
    ("servers: [{id: 1, clientPort: 2181}]", "ports: {client: PORT}"),
    ("servers: [{id: 1, tls: auto}]", "at the top of the spec"),
    ("servers: [{id: 1, ports: {peer: 2888}}]", "did you mean quorum?"),
    ("servres: 3", "did you mean servers?"),
])
func `a mistake gets its cure`(text: String, cure: String) {
    let (spec, problems) = parse(text)
    #expect(spec == nil && problems.contains { $0.message.contains(cure) }, "\(problems)")
}
