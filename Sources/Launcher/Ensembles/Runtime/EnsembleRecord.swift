// The format of the spec that the launcher saves in the ensemble's folder: one fact per line, with
// all ports.

import Configuration
import Formats
package import Specs

/// Writes a spec as lines, and reads it back.
package enum EnsembleRecord {
    /// Returns the lines of a spec.
    package static func text(of spec: EnsembleSpec) -> String {
        var lines = ["runtime \(spec.runtime)"]
        if let image = spec.image { lines.append("image \(image)") }
        if let ssh = spec.ssh { lines += text(of: ssh) }
        if let user = spec.serviceUser { lines.append("serviceUser \(user)") }
        if let supervise = spec.supervise { lines.append("supervise \(supervise)") }
        if let repair = spec.repair { lines.append("repair \(repair.json.text)") }
        if let backup = spec.backup { lines.append("backup " + backup.json.text) }
        if let all = spec.applications { lines.append("applications " + all.json.text) }
        if let listen = spec.listen { lines.append("listen \(listen)") }
        if let base = spec.portBase { lines.append("ports \(base)") }
        if let tls = spec.tls { lines.append("tls " + tls.words.joined(separator: " ")) }
        lines += spec.config.map { "config \($0.key)=\($0.value)" }
        for server in spec.servers {
            let ports = server.ports
            lines.append(
                "server \(server.id) \(server.host) "
                    + "\(server.isObserver ? "observer" : "participant") \(ports.client) "
                    + "\(ports.quorum) \(ports.election) \(ports.admin ?? 0) "
                    + "\(ports.secureClient ?? 0) \(ports.metrics ?? 0)")
            if let directory = server.dataDir { lines.append("dataDir \(server.id) \(directory)") }
            if let directory = server.dataLogDir {
                lines.append("dataLogDir \(server.id) \(directory)")
            }
            lines += server.config.map { "own \(server.id) \($0.key)=\($0.value)" }
            if let binary = server.binary { lines.append("binary \(server.id) \(binary)") }
            if let listen = server.listen { lines.append("listen \(server.id) \(listen)") }
            if let mark = server.rollMark { lines.append("roll \(server.id) \(mark)") }
            if let zone = server.zone { lines.append("zone \(server.id) \(zone)") }
            if let priority = server.priority { lines.append("priority \(server.id) \(priority)") }
            if let group = server.group { lines.append("group \(server.id) \(group)") }
            if let weight = server.weight { lines.append("weight \(server.id) \(weight)") }
            if let succession = server.succession {
                let words =
                    ["\(succession.place)"] + succession.chosen.map(\.rawValue).sorted()
                    + (succession.isVacated ? ["vacated"] : [])
                lines.append("place \(server.id) \(words.joined(separator: " "))")
            }
        }
        return lines.joined(separator: "\n") + "\n"
    }

    private static func text(of ssh: SSHSettings) -> [String] {
        var lines = ["ssh directory=\(ssh.directory)"]
        if let user = ssh.user { lines.append("ssh user=\(user)") }
        if ssh.sudo { lines.append("ssh sudo=true") }
        if let binary = ssh.binary { lines.append("ssh binary=\(binary)") }
        if let port = ssh.port { lines.append("ssh port=\(port)") }
        if let identity = ssh.identity { lines.append("ssh identity=\(identity)") }
        return lines + ssh.options.map { "ssh option=\($0)" }
    }

    private static func read(ssh entry: ConfigEntry, into spec: inout EnsembleSpec) {
        var ssh = spec.ssh ?? SSHSettings()
        switch entry.key {
        case "directory": ssh.directory = entry.value
        case "user": ssh.user = entry.value
        case "sudo": ssh.sudo = entry.value == "true"
        case "port": ssh.port = Int(entry.value)
        case "identity": ssh.identity = entry.value
        case "binary": ssh.binary = entry.value
        case "option": ssh.options.append(entry.value)
        default: break
        }
        spec.ssh = ssh
    }

    /// Reads a spec from its lines; unknown lines are skipped.
    package static func spec(_ text: String, name: String) -> EnsembleSpec {
        var spec = EnsembleSpec(name: name, runtime: .process, config: [], servers: [])
        for line in text.split(separator: "\n") { read(line, into: &spec) }
        return spec
    }

    private static func read(_ line: Substring, into spec: inout EnsembleSpec) {
        let words = line.split(separator: " ", maxSplits: 2)
        guard words.count >= 2 else { return }
        if words[0] == "config" {
            if let entry = entry(line.dropFirst("config ".count)) { spec.config.append(entry) }
            return
        }
        switch words[0] {
        case "runtime": spec.runtime = RuntimeKind(rawValue: String(words[1])) ?? .process
        case "serviceUser": spec.serviceUser = words[1] == "true"
        case "supervise": spec.supervise = words[1] == "true"
        case "repair": spec.repair = RepairSpec.parse(String(line.dropFirst("repair ".count)))
        case "backup":
            spec.backup = JSONValue(parsing: String(line.dropFirst(7))).map { BackupSpec($0) }
        case "applications":
            spec.applications = JSONValue(parsing: String(line.dropFirst(13))).map {
                Applications($0)
            }
        case "image": spec.image = String(line.dropFirst("image ".count))
        case "listen": if words.count == 2 { spec.listen = String(words[1]) }
        case "ports": spec.portBase = Int(words[1])
        case "tls":
            spec.tls = TLSSpec(words: line.split(separator: " ").dropFirst().map(String.init))
        case "ssh": if let entry = entry(line.dropFirst(4)) { read(ssh: entry, into: &spec) }
        default: break
        }
        guard words.count == 3, let id = Int(words[1]) else { return }
        read(words[0], words[2], ofServer: id, into: &spec)
    }

    private static func read(
        _ key: Substring, _ rest: Substring, ofServer id: Int, into spec: inout EnsembleSpec
    ) {
        if key == "server" {
            let fields = rest.split(separator: " ")
            let numbers = fields.dropFirst(2).compactMap { Int($0) }
            guard fields.count >= 6, numbers.count == fields.count - 2 else { return }
            func optional(_ place: Int) -> Int? {
                numbers.indices.contains(place) && numbers[place] != 0 ? numbers[place] : nil
            }
            let ports = Ports(
                client: numbers[0], quorum: numbers[1], election: numbers[2], admin: optional(3),
                secureClient: optional(4), metrics: optional(5))
            spec.servers.append(
                ServerSpec(
                    id: id, host: String(fields[0]), isObserver: fields[1] == "observer",
                    ports: ports, arePortsChosen: true))
            return
        }
        guard let place = spec.servers.firstIndex(where: { $0.id == id }) else { return }
        switch key {
        case "place":
            let words = rest.split(separator: " ").map(String.init)
            spec.servers[place].succession = words.first.flatMap { Int($0) }.map {
                Succession(place: $0, chosen: Set(words.compactMap(ServerValue.init)))
            }
            spec.servers[place].succession?.isVacated = words.contains("vacated")
        case "dataDir": spec.servers[place].dataDir = String(rest)
        case "dataLogDir": spec.servers[place].dataLogDir = String(rest)
        case "zone": spec.servers[place].zone = String(rest)
        case "priority": spec.servers[place].priority = Int(rest)
        case "group": spec.servers[place].group = Int(rest)
        case "weight": spec.servers[place].weight = Int(rest)
        case "binary": spec.servers[place].binary = String(rest)
        case "roll": spec.servers[place].rollMark = String(rest)
        case "listen": spec.servers[place].listen = String(rest)
        case "own":
            if let entry = entry(rest) { spec.servers[place].config.append(entry) }
        default: break
        }
    }

    private static func entry(_ text: Substring) -> ConfigEntry? {
        guard let equals = text.firstIndex(of: "=") else { return nil }
        return ConfigEntry(
            key: String(text[..<equals]), value: String(text[text.index(after: equals)...]))
    }
}
