import Configuration

/// Says where a key belongs that a user has guessed, from zoo.cfg or from another tool.
enum GuessedKeys {
    private static let ofSpec: [(keys: [String], advice: String)] = [
        (["name", "cluster", "clusterName"], "did you mean ensemble?"),
        (
            ["replicas", "replicaCount", "count", "size", "nodes", "members", "hosts", "voters"],
            "did you mean servers?"
        ),
        (["observers"], "write each one into servers, as in {id: 4, role: observer}"),
        (["port", "clientPort"], "for the first client port, write ports: 2181"),
        (["image"], "write runtime: docker, and docker: {image: NAME}"),
        (["user"], "for the login on other hosts, write ssh: {user: NAME}"),
        (["settings", "properties", "env", "environment"], "did you mean config?"),
        (["ssl", "secure"], "did you mean tls?"),
        (["bind", "address"], "did you mean listen?"),
    ]
    private static let ofServer: [(keys: [String], advice: String)] = [
        (["myid", "serverId", "sid"], "did you mean id?"),
        (["name", "hostname", "address", "ip"], "did you mean host?"),
        (["observer", "type", "peerType", "voter"], "write role: observer, or role: participant"),
        (["port", "clientPort", "client"], "write ports: {client: PORT}"),
        (["quorum", "quorumPort", "peerPort"], "write ports: {quorum: PORT}"),
        (["election", "electionPort"], "write ports: {election: PORT}"),
    ]
    private static let ofPorts: [(keys: [String], advice: String)] = [
        (["clientPort"], "did you mean client?"),
        (["quorumPort", "peer", "peerPort", "follower"], "did you mean quorum?"),
        (["electionPort"], "did you mean election?"),
        (["tls", "ssl", "secure", "secureClientPort"], "did you mean secureClient?"),
        (["http", "console", "adminPort"], "did you mean admin?"),
    ]

    /// Returns the advice for an unknown key of a mapping; nil if the key is only misspelt or strange.
    static func advice(for key: String, in what: String) -> String? {
        guard let table = ["the spec": ofSpec, "a server": ofServer, "ports": ofPorts][what] else {
            return nil
        }
        let found = table.first { $0.keys.contains { $0.lowercased() == key.lowercased() } }
        if found != nil || what == "ports" { return found?.advice }
        if SpecParser.serverKeys.contains(key) {
            return "it belongs to an entry of servers, as in servers: [{id: 1, \(key): …}]"
        }
        if SpecParser.keys.contains(key) { return "it belongs at the top of the spec" }
        if let place = SpecReader.place(of: key) {
            return "set it in an entry of servers: \(place)"
        }
        return KnownKeys.isKnown(key) ? "it is a key of zoo.cfg: write config: {\(key): …}" : nil
    }
}
