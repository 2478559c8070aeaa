// Writes a spec as text, which SpecParser can read again.

import Configuration
package import Formats

extension EnsembleSpec {
    /// The spec as YAML.
    package var yaml: String {
        var lines = ["version: 1", "ensemble: \(SpecText.scalar(name))"]
        lines.append("runtime: \(runtime)")
        if let image { lines.append("docker: {image: \(SpecText.scalar(image))}") }
        if let ssh { lines.append("ssh: \(SpecText.json(ssh).text)") }
        if let serviceUser { lines.append("serviceUser: \(serviceUser)") }
        if let supervise { lines.append("supervise: \(supervise)") }
        if let repair { lines.append("repair: \(repair.json.text)") }
        if let listen { lines.append("listen: \(SpecText.scalar(listen))") }
        if let portBase { lines.append("ports: \(portBase)") }
        if let backup { lines.append("backup: \(backup.json.text)") }
        if let tls { lines.append("tls: \(tls.text)") }
        if let applications { lines.append("applications: \(applications.json.text)") }
        lines += SpecText.config(config, indent: "")
        lines.append("servers:")
        for server in servers { lines += SpecText.lines(of: withoutSharedValues(server)) }
        return lines.joined(separator: "\n") + "\n"
    }

    /// The spec as JSON, which is also valid YAML.
    package var json: JSONValue {
        var fields = [
            JSONValue.Field("version", .integer(1)), JSONValue.Field("ensemble", .string(name)),
            JSONValue.Field("runtime", .string(runtime.rawValue)),
        ]
        if let image {
            fields.append(
                JSONValue.Field("docker", .fields(["image": .string(image)])))
        }
        if let ssh { fields.append(JSONValue.Field("ssh", SpecText.json(ssh))) }
        if let serviceUser { fields.append(JSONValue.Field("serviceUser", .bool(serviceUser))) }
        if let supervise { fields.append(JSONValue.Field("supervise", .bool(supervise))) }
        if let repair { fields.append(JSONValue.Field("repair", repair.json)) }
        if let listen { fields.append(JSONValue.Field("listen", .string(listen))) }
        if let portBase { fields.append(JSONValue.Field("ports", .integer(portBase))) }
        if let backup { fields.append(JSONValue.Field("backup", backup.json)) }
        if let tls { fields.append(JSONValue.Field("tls", tls.json)) }
        if let applications { fields.append(JSONValue.Field("applications", applications.json)) }
        if !config.isEmpty { fields.append(JSONValue.Field("config", SpecText.json(config))) }
        fields.append(
            JSONValue.Field(
                "servers", .list(servers.map { SpecText.json(withoutSharedValues($0)) })))
        return .object(fields)
    }
}

extension EnsembleSpec {
    /// Returns the server without values that it shares with the whole ensemble.
    private func withoutSharedValues(_ server: ServerSpec) -> ServerSpec {
        var server = server
        if server.listen == listen { server.listen = nil }
        return server
    }
}

/// Writes the parts of a spec.
private enum SpecText {
    /// Returns the text, quoted if the reader of specs would not read the same text back.
    static func scalar(_ text: String) -> String {
        let safe = text.unicodeScalars.allSatisfy { scalar in
            scalar.isASCII
                && (scalar.properties.isAlphabetic || ("0"..."9").contains(scalar)
                    || ["_", ".", "/", "-"].contains(scalar))
        }
        guard safe, let first = text.utf8.first, first != UInt8(ascii: "-"), text != "null"
        else { return JSONValue.string(text).text }
        return text
    }

    static func config(_ entries: [ConfigEntry], indent: String) -> [String] {
        guard !entries.isEmpty else { return [] }
        return ["\(indent)config:"]
            + entries.map { "\(indent)  \(scalar($0.key)): \(scalar($0.value))" }
    }

    static func lines(of server: ServerSpec) -> [String] {
        var lines = ["  - id: \(server.id)", "    host: \(scalar(server.host))"]
        if let host = server.clientHost { lines.append("    clientHost: \(scalar(host))") }
        if let listen = server.listen { lines.append("    listen: \(scalar(listen))") }
        if server.isObserver { lines.append("    role: observer") }
        let ports = server.ports.named.map { "\($0.key): \($0.port)" }.joined(separator: ", ")
        lines.append("    ports: {\(ports)}")
        if let directory = server.dataDir { lines.append("    dataDir: \(scalar(directory))") }
        if let directory = server.dataLogDir {
            lines.append("    dataLogDir: \(scalar(directory))")
        }
        if let group = server.group { lines.append("    group: \(group)") }
        if let weight = server.weight { lines.append("    weight: \(weight)") }
        if let zone = server.zone { lines.append("    zone: \(scalar(zone))") }
        if let priority = server.priority { lines.append("    priority: \(priority)") }
        return lines + config(server.config, indent: "    ")
    }

    static func json(_ settings: SSHSettings) -> JSONValue {
        var fields: [JSONValue.Field] = []
        if let user = settings.user { fields.append(JSONValue.Field("user", .string(user))) }
        if settings.sudo { fields.append(JSONValue.Field("sudo", .bool(true))) }
        if let port = settings.port { fields.append(JSONValue.Field("port", .integer(port))) }
        let texts = [("identity", settings.identity), ("binary", settings.binary)]
        for case (let key, let text?) in texts {
            fields.append(JSONValue.Field(key, .string(text)))
        }
        fields.append(JSONValue.Field("directory", .string(settings.directory)))
        if !settings.options.isEmpty {
            let options = settings.options.map { JSONValue.string($0) }
            fields.append(JSONValue.Field("options", .list(options)))
        }
        return .object(fields)
    }

    static func json(_ entries: [ConfigEntry]) -> JSONValue {
        .object(entries.map { JSONValue.Field($0.key, .string($0.value)) })
    }

    static func json(_ server: ServerSpec) -> JSONValue {
        var fields = [
            JSONValue.Field("id", .integer(server.id)),
            JSONValue.Field("host", .string(server.host)),
            JSONValue.Field("role", .string(server.isObserver ? "observer" : "participant")),
            JSONValue.Field(
                "ports",
                .object(server.ports.named.map { JSONValue.Field($0.key, .integer($0.port)) })),
        ]
        if let host = server.clientHost {
            fields.append(JSONValue.Field("clientHost", .string(host)))
        }
        if let listen = server.listen {
            fields.append(JSONValue.Field("listen", .string(listen)))
        }
        if let directory = server.dataDir {
            fields.append(JSONValue.Field("dataDir", .string(directory)))
        }
        if let directory = server.dataLogDir {
            fields.append(JSONValue.Field("dataLogDir", .string(directory)))
        }
        if let group = server.group { fields.append(JSONValue.Field("group", .integer(group))) }
        if let weight = server.weight { fields.append(JSONValue.Field("weight", .integer(weight))) }
        if let zone = server.zone { fields.append(JSONValue.Field("zone", .string(zone))) }
        if let priority = server.priority {
            fields.append(JSONValue.Field("priority", .integer(priority)))
        }
        if !server.config.isEmpty {
            fields.append(JSONValue.Field("config", json(server.config)))
        }
        return .object(fields)
    }
}
