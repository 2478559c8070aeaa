// The ports that a new server takes over from the server that it replaces.

import Messages
import Specs

extension DesiredState {
    /// Returns the new server with the client ports of the old one, and a warning for each port that
    /// it cannot have.
    func successor(
        _ new: ServerSpec, of old: ServerSpec
    ) -> (server: ServerSpec, notes: [String]) {
        var server = new
        var notes: [String] = []
        func choose(_ kind: String, _ port: Int, or other: Int, unless obstacle: String?) -> Int {
            guard let reason = obstacle ?? self.obstacle(toKeeping: port) else { return port }
            notes.append(
                "Server \(new.id) gets \(kind) \(other), not \(port) as server \(old.id) had: "
                    + "\(reason). Give your clients the new port.")
            return other
        }
        server.ports.client = choose(
            "client port", old.ports.client, or: new.ports.client, unless: nil)
        for (kind, service) in [("TLS port", \Ports.secureClient), ("metrics port", \.metrics)] {
            guard let port = old.ports[keyPath: service], let other = new.ports[keyPath: service]
            else { continue }
            let voters = spec.servers.count { !$0.isObserver }
            let canRestart = old.isObserver || voters >= 3 && old.group == nil
            server.ports[keyPath: service] = choose(
                kind, port, or: other,
                unless: canRestart ? nil : "the move takes a restart, which could cost the majority"
            )
        }
        if spec.runtime == .ssh {
            notes.append(
                "A firewall must let the other servers reach server \(new.id) at the ports \(new.ports.quorum) and \(new.ports.election)."
            )
        }
        return (server, notes)
    }

    private func obstacle(toKeeping port: Int) -> String? {
        if spec.runtime == .docker { return "a running container cannot publish another port" }
        // The launcher cannot tell whether a port of another host is free.
        if spec.runtime == .ssh { return nil }
        let isOwn = record.servers.contains { $0.ports.all.contains(port) && isRunning($0) }
        return isOwn || isPortFree(port) ? nil : "another program uses that port"
    }
}
