// Writes an ensemble as a compose file, in the form of the files in compose/.

internal import ContainerImage
package import Messages
internal import ServerHosts
package import Specs

/// Renders compose files.
package enum ComposeFile {
    /// Returns the compose file of a spec.
    package static func render(
        _ spec: EnsembleSpec, _ options: RenderOptions
    ) throws(LauncherError) -> RenderedFile {
        let placed = place(spec)
        let variables = ContainerVariables(spec: spec.inContainers())
        let members = ContainerVariables.members(placed).map { "    \($0)\n" }.joined()
        let serverCount = variables.serverCount
        var shared = try variables.common(isForwarded: true)
        let secretName = "ZOO_CFG_aviary_secretFile"
        if !shared.contains(where: { $0.name == secretName }) {
            shared.append((secretName, ContainerVariables.sharedSecret))
        }
        let common = (shared.filter { $0.name != serverCount.name } + [serverCount])
            .map { "  \($0.name): \(RenderText.quotedForExpansion($0.value))\n" }.joined()
        let published = publishedPorts(spec)
        let connect = published.map { "localhost:\($0.client)" }.joined(separator: ",")
        var tls = published.compactMap(\.secureClient).map { "localhost:\($0)" }
            .joined(separator: ",")
        if !tls.isEmpty { tls = ", with TLS to\n# \(tls)" }
        var files: [String] = []
        for server in spec.servers { files += try MountedFiles.paths(server, of: spec) }
        let note =
            files.isEmpty
            ? ""
            : "\n# The files for TLS are mounted from this machine, at the same paths. User 1000, "
                + "which runs the servers,\n# must be able to read them."
        let count = RenderText.servers(spec.servers.count)
        var text = """
            # The ensemble \(spec.name), \(count), made by 'aviary render compose'.
            # 'docker compose -f FILE up -d' starts it; clients then connect to
            # \(connect)\(tls).\(note)
            x-server: &server
              image: \(RenderText.quotedForExpansion(options.image))
              restart: unless-stopped
              read_only: true
              stop_grace_period: 15s
              healthcheck: {test: ["CMD", "aviary", "health", "--ready"], interval: 5s, timeout: 3s, retries: 3}
            x-environment: &environment
              ZOO_SERVERS: >-
            \(members)\(common)

            """
        text += "services:\n"
        // As with 'aviary up': if all servers are on this machine, they serve only this machine.
        let closed = spec.closedByDefault()
        for (place, server) in variables.spec.servers.enumerated() {
            let ports = publications(of: server, as: published[place]) {
                closed.publishAddress(of: closed.servers[place], $0)
            }
            text += try service(server, placed.servers[place], ports, variables)
        }
        text += try backup(spec, placed)
        text += "\nvolumes:\n  shared:\n"
        for server in spec.servers { text += "  data\(server.id):\n  datalog\(server.id):\n" }
        return RenderedFile(name: "compose.yaml", text: text)
    }

    /// Names the keys of a spec that no compose file can honour; nil if it has none.
    package static func note(on spec: EnsembleSpec) -> Message? {
        func has<Value>(_ key: KeyPath<ServerSpec, Value?>) -> Bool {
            spec.servers.contains { $0[keyPath: key] != nil }
        }
        let keys = [
            ("repair", spec.repair != nil), ("supervise", spec.supervise == true),
            ("zone", has(\.zone)), ("priority", has(\.priority)),
            ("dataDir", has(\.dataDir)), ("dataLogDir", has(\.dataLogDir)),
        ].filter(\.1).map(\.0)
        guard !keys.isEmpty else { return nil }
        return
            "warning: compose cannot honour \(keys.joined(separator: ", ")). For these keys, write 'runtime: docker' "
            ++ "into the spec, and type: \(run: .up, "SPEC")"
    }

    /// Returns the service for the key `backup`, or nothing.
    ///
    /// It reads the zoo.cfg of the first server, which has the members and their TLS.
    private static func backup(_ spec: EnsembleSpec, _ placed: EnsembleSpec) throws(LauncherError)
        -> String
    {
        guard let backup = spec.backup, let first = placed.servers.first else { return "" }
        guard
            spec.servers.count > 1
                || spec.config.contains(ConfigEntry(key: "standaloneEnabled", value: "false"))
        else {
            throw LauncherError(
                .wrong,
                "no backup can follow a standalone server. Write 'standaloneEnabled: false' into config"
            )
        }
        var words = ["--config=/data/zoo.cfg", "--trial=\(backup.trial ?? "1h")"]
        for case (let name, let value?) in [
            ("keep", backup.keep), ("command", backup.command), ("rotate", backup.rotate),
        ] {
            words.append("--\(name)=\(value)")
        }
        var mounts =
            ["data\(first.id):/data:ro", "shared:/shared:ro", "/tmp"]
            + (try MountedFiles.paths(first, of: spec)).map { "\($0):\($0):ro" }
        if let folder = backup.folder {
            words.append("/backup")
            mounts.append("\(folder):/backup")
        }
        let start =
            (backup.folder == nil ? "" : "chown 1000 /backup && ")
            + "exec gosu 1000 aviary backup \"$@\""
        func list(_ words: [String]) -> String {
            words.map(RenderText.quotedForExpansion).joined(separator: ", ")
        }
        let test =
            backup.folder == nil ? ["NONE"] : ["CMD", "aviary", "backup", "--status", "/backup"]
        return """
              # It gives its folder to user 1000. A command needs an image that has its programs.
              backup:
                <<: *server
                user: root
                security_opt: ["label=disable"]
                depends_on: [\(first.host)]
                entrypoint: [\(list(["sh", "-c", start, "sh"]))]
                command: [\(list(words))]
                volumes: [\(list(mounts))]
                healthcheck: {test: [\(list(test))], interval: 10s, timeout: 15s}

            """
    }

    /// Returns the ports of a container that the engine publishes on this machine.
    private static func publications(
        of server: ServerSpec, as published: Ports, at address: (PublishedPort) -> String?
    ) -> String {
        var inside = server.ports
        inside.client = 2181
        return zip(published.published, inside.published).map { outside, inside in
            let start = address(outside.kind).map { $0 + ":" } ?? ""
            return "\"\(start)\(outside.port):\(inside.port)\""
        }.joined(separator: ", ")
    }

    private static func service(
        _ server: ServerSpec, _ placed: ServerSpec, _ ports: String,
        _ variables: ContainerVariables
    ) throws(LauncherError) -> String {
        let own = try variables.own(server).map {
            "      \($0.name): \(RenderText.quotedForExpansion($0.value))\n"
        }.joined()
        return """
              \(placed.host):
                <<: *server
                hostname: \(placed.host)
                environment:
                  <<: *environment
                  ZOO_MY_ID: "\(server.id)"
            \(own)    ports: [\(ports)]
            \(try volumes(server, variables.spec))

            """
    }

    /// Returns the server's own volumes, and the mounts of the files for TLS.
    ///
    /// In the long form a missing file is an error. The short form would create a folder with its
    /// name.
    private static func volumes(
        _ server: ServerSpec, _ spec: EnsembleSpec
    ) throws(LauncherError) -> String {
        let own = [
            "\"data\(server.id):/data\"", "\"datalog\(server.id):/datalog\"", "\"shared:/shared\"",
        ]
        let files = try MountedFiles.paths(server, of: spec).map { path in
            let place = RenderText.quotedForExpansion(path)
            return "{type: bind, source: \(place), target: \(place), read_only: true}"
        }
        guard !files.isEmpty else { return "    volumes: [\(own.joined(separator: ", "))]" }
        // SELinux would deny a container the files of the host.
        return "    security_opt: [\"label=disable\"]\n    volumes:\n"
            + (own + files).map { "      - \($0)" }.joined(separator: "\n")
    }

    /// Returns the spec with the servers' names and ports inside the compose project.
    static func place(_ spec: EnsembleSpec) -> EnsembleSpec {
        var placed = spec.inContainers()
        let hosts = spec.servers.map { $0.host.lowercased() }
        let areNames = Set(hosts).count == hosts.count && hosts.allSatisfy(isServiceName)
        for index in placed.servers.indices {
            if !areNames { placed.servers[index].host = "zoo\(spec.servers[index].id)" }
            placed.servers[index].ports.client = 2181
            placed.servers[index].ports.quorum = 2888
            placed.servers[index].ports.election = 3888
        }
        return placed
    }

    private static func isServiceName(_ host: String) -> Bool {
        host != "localhost" && (host.first?.isLetter ?? false)
            && host.unicodeScalars.allSatisfy {
                ("a"..."z").contains($0) || ("0"..."9").contains($0) || $0 == "-"
            }
    }

    /// Returns the ports of each server on this machine: those of the spec, unless two are the
    /// same.
    static func publishedPorts(_ spec: EnsembleSpec) -> [Ports] {
        var published = spec.servers.map(\.ports)
        func number(_ kind: WritableKeyPath<Ports, Int?>, from base: Int) {
            let chosen = spec.servers.compactMap { $0.ports[keyPath: kind] }
            guard Set(chosen).count != chosen.count else { return }
            for place in published.indices where published[place][keyPath: kind] != nil {
                published[place][keyPath: kind] = base + place
            }
        }
        let clients = spec.servers.map(\.ports.client)
        if Set(clients).count != clients.count {
            for place in published.indices { published[place].client = 2181 + place }
        }
        number(\.secureClient, from: 2281)
        number(\.metrics, from: 7000)
        return published
    }
}
