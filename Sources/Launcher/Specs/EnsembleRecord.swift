/// A spec as the launcher saves it: one fact a line, with all ports.
package enum EnsembleRecord {
    /// Returns the lines of a spec.
    package static func text(of spec: EnsembleSpec) -> String {
        var lines = ["runtime \(spec.runtime)"] + EnsembleSpec.keys.lines(of: spec, joint: " ")
        for server in spec.servers {
            let ports =
                server.ports.ofTheEnsemble
                + Ports.services.map { server.ports[keyPath: $0.path] ?? 0 }
            let words =
                ["server", "\(server.id)", server.host, server.role] + ports.map(String.init)
            lines.append(words.joined(separator: " "))
            lines += ServerSpec.keys.lines(of: server, joint: " \(server.id) ")
        }
        return lines.joined(separator: "\n") + "\n"
    }

    /// Reads a spec from its lines; unknown lines are skipped.
    package static func spec(_ text: String, name: String) -> EnsembleSpec {
        var spec = EnsembleSpec(name: name, runtime: .process, config: [], servers: [])
        for line in text.split(separator: "\n") {
            let words = line.split(separator: " ", maxSplits: 2)
            guard words.count >= 2 else { continue }
            if words[0] == "runtime" {
                spec.runtime = RuntimeKind(rawValue: String(words[1])) ?? .process
            } else if words.count == 3, let id = Int(words[1]) {
                if words[0] == "server", let new = server(id, words[2]) { spec.servers.append(new) }
                guard let index = spec.servers.firstIndex(where: { $0.id == id }) else { continue }
                ServerSpec.keys.load(words[0], words[2], into: &spec.servers[index])
            } else {
                EnsembleSpec.keys.load(words[0], line[words[1].startIndex...], into: &spec)
            }
        }
        return spec
    }

    private static func server(_ id: Int, _ text: Substring) -> ServerSpec? {
        let words = text.split(separator: " ")
        let numbers = words.dropFirst(2).compactMap { Int($0) }
        guard words.count >= 6, numbers.count == words.count - 2 else { return nil }
        var ports = Ports(client: numbers[0], quorum: numbers[1], election: numbers[2])
        for (service, port) in zip(Ports.services, numbers.dropFirst(3)) where port != 0 {
            ports[keyPath: service.path] = port
        }
        return ServerSpec(
            id: id, host: String(words[0]), isObserver: words[1] == "observer", ports: ports,
            arePortsChosen: true)
    }

    private static func isLogin(_ line: Substring) -> Bool {
        line.hasPrefix("ssh ") && !line.hasPrefix("ssh directory=")
    }

    /// Returns the lines of a spec that say how one machine logs in to the hosts.
    package static func login(in text: String) -> [String] {
        text.split(separator: "\n").filter(isLogin).map(String.init)
    }

    /// Returns the lines of a spec with another login.
    package static func text(_ text: String, login: [String]) -> String {
        var lines = text.split(separator: "\n").filter { !isLogin($0) }.map(String.init)
        if lines.first == "runtime ssh", !lines.contains(where: { $0.hasPrefix("ssh ") }) {
            lines.insert("ssh directory=\(SSHSettings().directory)", at: 1)
        }
        if let place = lines.firstIndex(where: { $0.hasPrefix("ssh ") }) {
            lines.insert(contentsOf: login, at: place + 1)
        }
        return lines.map { $0 + "\n" }.joined()
    }
}
