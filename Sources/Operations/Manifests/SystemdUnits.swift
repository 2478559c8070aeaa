// Writes a systemd unit for each server, with the server's whole configuration. Every user can ask systemd
// for the variables of a unit, so secrets are in a private file beside it.

import Configuration
internal import ContainerImage
package import Messages
internal import ServerHosts
package import Specs
import Storage

/// Renders systemd units.
package enum SystemdUnits {
    /// Returns the units, and then their files with secrets, to install on the host that the spec names.
    package static func render(
        _ spec: EnsembleSpec, _ options: RenderOptions
    ) throws(LauncherError) -> [RenderedFile] {
        // As with 'aviary up': if all servers are on this machine, they serve only this machine.
        let spec = spec.closedByDefault()
        var (units, secrets): ([RenderedFile], [RenderedFile]) = ([], [])
        for server in spec.servers {
            var (open, closed): ([String], [String]) = ([], [])
            for (name, value) in try environment(server, spec, options) {
                let line = "\(name)=\(value)"
                if LauncherFile.holdsCredential(line) {
                    closed.append(line)
                } else {
                    open.append(line)
                }
            }
            units.append(try unit(server, spec, options, environment: open))
            let head = "# \(stem(server, spec)).env: only root may read this file.\n"
            secrets.append(
                RenderedFile(
                    name: stem(server, spec) + ".env",
                    text: head + closed.map(SystemdText.fileLine).joined()))
        }
        return units + secrets
    }

    /// Returns the secret of an earlier rendering into this folder, also one with other servers.
    package static func secret(of spec: EnsembleSpec, in folder: String) throws -> String? {
        let (start, sign) = ("aviary-\(spec.name)-", ContainerVariables.secretName + "=")
        for name in try POSIXFileSystem().list(folder).sorted()
        where name.hasPrefix(start) && name.hasSuffix(".env")
            && Int(name.dropFirst(start.count).dropLast(".env".count)) != nil
        {
            let lines = try LauncherFile.text("\(folder)/\(name)")?.split(
                whereSeparator: \.isNewline)
            guard let line = lines?.last(where: { $0.hasPrefix(sign) }) else { continue }
            return line.dropFirst(sign.count).filter { !$0.isWhitespace && $0 != "\"" && $0 != "'" }
        }
        return nil
    }

    /// Returns the name of a server's files, without the extension.
    private static func stem(_ server: ServerSpec, _ spec: EnsembleSpec) -> String {
        "aviary-\(spec.name)-\(server.id)"
    }

    private static func environment(
        _ server: ServerSpec, _ spec: EnsembleSpec, _ options: RenderOptions
    ) throws(LauncherError) -> [ContainerVariables.Variable] {
        let variables = ContainerVariables(spec: spec)
        let home = "/var/lib/aviary/\(spec.name)-\(server.id)"
        let data = server.dataDir ?? home + "/data"
        let members = ContainerVariables.members(spec).joined(separator: " ")
        var environment: [ContainerVariables.Variable] = [
            ("ZOO_MY_ID", String(server.id)), ("ZOO_SERVERS", members),
            ("ZOO_CONF_DIR", home), ("ZOO_DATA_DIR", data),
            ("ZOO_DATA_LOG_DIR", server.dataLogDir ?? data),
        ]
        environment += try variables.common()
        if let port = server.ports.admin {
            environment.append(("ZOO_CFG_admin_serverPort", String(port)))
        }
        environment += try variables.own(server)
        if let address = spec.listenAddress(of: server) {
            // The client address is in the member list. Addresses that the spec's config sets have
            // priority.
            let names = [
                "ZOO_CFG_admin_serverAddress", "ZOO_CFG_secureClientPortAddress",
                "ZOO_CFG_metricsProvider_httpHost",
            ]
            for name in names where !environment.contains(where: { $0.name == name }) {
                environment.append((name, address))
            }
        }
        if !(spec.config + server.config).contains(where: { $0.key.hasSuffix(SecretFile.key) }) {
            environment.append((ContainerVariables.secretName, options.secret))
        }
        return environment
    }

    private static func unit(
        _ server: ServerSpec, _ spec: EnsembleSpec, _ options: RenderOptions, environment: [String]
    ) throws(LauncherError) -> RenderedFile {
        let stem = stem(server, spec)
        let lines =
            environment.map { "Environment=\(SystemdText.quoted($0))\n" }.joined()
            + "EnvironmentFile=/etc/systemd/system/\(stem).env\n"
        let name = stem + ".service"
        let files = try MountedFiles.paths(server, of: spec)
        let sandbox = SystemdSandbox(
            written: [server.dataDir, server.dataLogDir].compactMap { $0 },
            read: files + [options.binary])
        let note =
            files.isEmpty
            ? ""
            : "\n# The server's user must be able to read \(SystemdText.unquoted(files.joined(separator: ", ")))."
        let text = """
            # Server \(server.id) of the ensemble \(spec.name), for the host \(SystemdText.unquoted(server.host)), made by
            # 'aviary render systemd'. As root on that host:
            #   install -m 600 \(stem).env /etc/systemd/system/
            #   cp \(name) /etc/systemd/system/ && systemctl daemon-reload
            #   systemctl enable --now \(name)\(note)
            [Unit]
            Description=ZooKeeper server \(server.id) of \(spec.name)
            After=network-online.target
            Wants=network-online.target
            \(SystemdText.mounts(for: sandbox.written + sandbox.read))

            [Service]
            ExecStart=\(SystemdText.quoted(options.binary)) entrypoint
            \(lines)\(owner(server, spec, sandbox))Restart=always
            RestartSec=2
            # The server first writes all queued transactions, which can take a moment.
            TimeoutStopSec=30
            LimitNOFILE=65536
            LimitNICE=-4
            NoNewPrivileges=yes
            ProtectSystem=strict
            \(sandbox.lines)

            [Install]
            WantedBy=multi-user.target

            """
        return RenderedFile(name: name, text: text)
    }

    /// Returns the lines for the server's user and for the folders that it may write.
    private static func owner(
        _ server: ServerSpec, _ spec: EnsembleSpec, _ sandbox: SystemdSandbox
    ) -> String {
        let state = "StateDirectory=aviary/\(spec.name)-\(server.id)\nStateDirectoryMode=0700\n"
        let places = sandbox.written
        guard !places.isEmpty else {
            // A dynamic user always has a private /tmp.
            return (sandbox.seesTemporaryFiles ? "User=zookeeper\n" : "DynamicUser=yes\n") + state
        }
        let paths = places.map(SystemdText.argument).joined(separator: " ")
        return """
            # These folders are on their own disks, so they need a permanent owner:
            # 'useradd --system zookeeper' creates that user.
            User=zookeeper
            ExecStartPre=+install -d -o zookeeper -g zookeeper \(paths)
            ReadWritePaths=\(places.map { "-" + $0 }.map(SystemdText.quoted).joined(separator: " "))
            \(state)
            """
    }
}
