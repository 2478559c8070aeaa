// The differences between two specs of one ensemble.

import Configuration
import EnsemblePlan
import Formats

/// One difference between two specs.
package struct SpecDifference: Equatable, Sendable {
    /// The kind of change that brings the difference about.
    package enum Kind: Sendable {
        /// A key of zoo.cfg, or a port that only the server itself uses: needs a restart.
        case setting
        /// A value of the committed configuration: needs a reconfiguration.
        case place
        /// The location of the data.
        case directory
        /// What only the launcher uses, such as the way to reach a host.
        case reach
        /// A server that only one of the specs has.
        case member
        /// The binary or the roll that a server was started with.
        ///
        /// No spec contains it.
        case run
    }

    package var kind: Kind
    /// The difference in words.
    package var text: String
    /// Whether it concerns who may connect, or what a client may do.
    package var isAboutAccess = false

    private static let accessKeys = SecurityKeys.closing.union([
        "listen", "tls", "clientPortAddress", "secureClientPortAddress", "admin.serverAddress",
        "skipACL",
    ])

    /// Returns the change under the key `image` for containers, which start from an image.
    private static func named(
        _ change: SettingChange, _ old: EnsembleSpec, _ new: EnsembleSpec
    ) -> SettingChange {
        guard change.key == "binary", change.old != change.new, new.runtime == .docker else {
            return change
        }
        return SettingChange("image", change.old ?? old.image, change.new ?? new.image)
    }

    /// Returns the differences.
    ///
    /// A change that all servers share appears once.
    package static func between(_ old: EnsembleSpec, _ new: EnsembleSpec) -> [SpecDifference] {
        var changes: [(kind: Kind, change: SettingChange, servers: [Int])] = []
        var all = BackupSpec.differences(old.backup, new.backup)
        all += between(applications: old.applications, new.applications)
        var count = 0
        let common =
            EnsembleSpec.keys.changes(old, new)
            + SSHSettings.keys.changes(old.ssh ?? .init(), new.ssh ?? .init(), prefix: "ssh ")
        for server in new.servers {
            guard let before = old.servers.first(where: { $0.id == server.id }) else {
                all.append(Self(kind: .member, text: "server \(server.id) joins as \(server.role)"))
                continue
            }
            count += 1
            let settings = SettingChange.between(
                old.config + before.config, new.config + server.config)
            let listen = SettingChange(
                "listen", old.listenAddress(of: before), new.listenAddress(of: server))
            let own =
                (settings + [listen]).map { (Kind.setting, $0) } + common
                + ServerSpec.keys.changes(before, server).map { ($0, named($1, old, new)) }
                + before.ports.changes(to: server.ports)
            for (kind, change) in own where change.old != change.new {
                if let place = changes.firstIndex(where: { $0.kind == kind && $0.change == change })
                {
                    changes[place].servers.append(server.id)
                } else {
                    changes.append((kind, change, [server.id]))
                }
            }
        }
        for server in old.servers where !new.servers.contains(where: { $0.id == server.id }) {
            all.append(SpecDifference(kind: .member, text: "server \(server.id) leaves"))
        }
        return all
            + changes.map { kind, change, servers in
                let isCommon = servers.count == count && count > 1
                let names = servers.map(String.init).joined(separator: ", ")
                let owner = isCommon ? "" : "server\(servers.count == 1 ? "" : "s") \(names): "
                return SpecDifference(
                    kind: kind, text: owner + change.text,
                    isAboutAccess: accessKeys.contains(change.key.replacing("zookeeper.", with: ""))
                )
            }
    }
}

extension [SpecDifference] {
    /// All differences in one line.
    package var text: String { map(\.text).joined(separator: "; ") }
}

extension EnsembleSpec {
    /// Returns this spec with the values of another one that only the supervisor uses.
    package func supervised(like other: EnsembleSpec) -> EnsembleSpec {
        var spec = self
        Self.keys.copy(.reach, from: other, into: &spec)
        spec.backup = other.backup
        spec.applications = other.applications ?? applications
        if hasOwnCA, other.hasOwnCA, tlsStage == other.tlsStage { spec.tls = other.tls }
        for (place, own) in servers.enumerated() {
            let server = other.servers.first { $0.id == own.id } ?? own
            ServerSpec.keys.copy(.reach, from: server, into: &spec.servers[place])
        }
        return spec
    }

    /// Returns this spec with the ssh settings and listening addresses of another one.
    ///
    /// The directory on the hosts stays the same. The servers' own files say where they listen now.
    package func reached(like other: EnsembleSpec) -> EnsembleSpec {
        var spec = listening(like: other)
        guard var ssh = other.ssh else { return spec }
        ssh.directory = (self.ssh ?? SSHSettings()).directory
        if ssh != (self.ssh ?? SSHSettings()) { spec.ssh = ssh }
        return spec
    }
}

extension Ports {
    fileprivate func changes(to new: Ports) -> [(SpecDifference.Kind, SettingChange)] {
        SpecParser.portKeys.map { key in
            let ports = [self, new].map { $0.named.first { $0.key == key }?.port.description }
            let change = SettingChange(
                "\(key == "secureClient" ? "TLS" : key) port", ports[0], ports[1])
            return (Ports.essential.contains { $0.key == key } ? .place : .setting, change)
        }
    }
}

extension [ConfigEntry] {
    /// Returns the entries in the order of another list.
    ///
    /// Two specs that differ only in their order then make the same zoo.cfg.
    package func ordered(like other: [ConfigEntry]) -> [ConfigEntry] {
        func rank(_ entry: ConfigEntry) -> Int {
            other.firstIndex { $0.key == entry.key } ?? other.count
        }
        return enumerated().sorted {
            (rank($0.element), $0.offset) < (rank($1.element), $1.offset)
        }.map(\.element)
    }
}
