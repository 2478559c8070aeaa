// The differences between two specs of one ensemble.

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

    /// Returns the change under the key `image` for containers, which start from an image.
    private static func named(
        _ change: SettingChange, _ old: EnsembleSpec, _ new: EnsembleSpec
    ) -> SettingChange {
        guard change.key == "binary", new.runtime == .docker else { return change }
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
        for server in new.servers {
            guard let before = old.servers.first(where: { $0.id == server.id }) else {
                let role = server.isObserver ? "observer" : "participant"
                all.append(
                    SpecDifference(kind: .member, text: "server \(server.id) joins as \(role)"))
                continue
            }
            count += 1
            let settings = SettingChange.between(
                old.config + before.config, new.config + server.config)
            let image = SettingChange("image", old.image, new.image)
            let listen = SettingChange(
                "listen", old.listenAddress(of: before), new.listenAddress(of: server))
            let tls = SettingChange("tls", old.tls?.text ?? "off", new.tls?.text ?? "off")
            let user = SettingChange(
                "serviceUser", old.serviceUser?.description, new.serviceUser?.description)
            let keys = settings + [image, listen, tls, user].filter { $0.old != $0.new }
            let supervision = [
                SettingChange("supervise", old.supervise?.description, new.supervise?.description),
                SettingChange("repair", old.repair?.json.text, new.repair?.json.text),
                SettingChange("zone", before.zone, server.zone),
                SettingChange(
                    "priority", before.priority?.description, server.priority?.description),
            ].filter { $0.old != $0.new }.map { (Kind.reach, $0) }
            let own =
                keys.map { (Kind.setting, $0) } + supervision
                + before.differences(to: server).map { ($0, named($1, old, new)) }
                + SSHSettings.differences(old.ssh, new.ssh)
            for (kind, change) in own {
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
                return SpecDifference(kind: kind, text: owner + change.text)
            }
    }
}

extension [SpecDifference] {
    /// All differences in one line.
    package var text: String { map(\.text).joined(separator: "; ") }
}

extension ServerSpec {
    /// Returns the differences, except those in keys of zoo.cfg.
    fileprivate func differences(
        to new: ServerSpec
    ) -> [(SpecDifference.Kind, SettingChange)] {
        func port(_ key: String, _ kind: SpecDifference.Kind, _ path: KeyPath<Ports, Int?>)
            -> (SpecDifference.Kind, SettingChange)
        {
            let (old, new) = (ports[keyPath: path], new.ports[keyPath: path])
            return (kind, SettingChange("\(key) port", old.map { "\($0)" }, new.map { "\($0)" }))
        }
        func number(_ key: String, _ path: KeyPath<ServerSpec, Int?>)
            -> (SpecDifference.Kind, SettingChange)
        {
            let (old, new) = (self[keyPath: path], new[keyPath: path])
            return (.place, SettingChange(key, old.map { "\($0)" }, new.map { "\($0)" }))
        }
        let all: [(SpecDifference.Kind, SettingChange)] = [
            (.place, SettingChange("host", host, new.host)),
            (.place, SettingChange("clientHost", clientHost, new.clientHost)),
            (.place, SettingChange("role", role, new.role)),
            port("client", .place, \.optionalClient), port("quorum", .place, \.optionalQuorum),
            port("election", .place, \.optionalElection), number("group", \.group),
            number("weight", \.weight),
            (.directory, SettingChange("dataDir", dataDir, new.dataDir)),
            (.directory, SettingChange("dataLogDir", dataLogDir, new.dataLogDir)),
            port("admin", .setting, \.admin), port("TLS", .setting, \.secureClient),
            port("metrics", .setting, \.metrics),
            (.run, SettingChange("binary", binary, new.binary)),
            (.run, SettingChange("roll", rollMark, new.rollMark)),
        ]
        return all.filter { $0.1.old != $0.1.new }
    }

    private var role: String { isObserver ? "observer" : "participant" }
}

extension SSHSettings {
    /// Returns the differences in how hosts are reached.
    ///
    /// Missing settings mean the defaults.
    fileprivate static func differences(
        _ old: SSHSettings?, _ new: SSHSettings?
    ) -> [(SpecDifference.Kind, SettingChange)] {
        let (old, new) = (old ?? SSHSettings(), new ?? SSHSettings())
        let all: [(SpecDifference.Kind, SettingChange)] = [
            (.directory, SettingChange("ssh directory", old.directory, new.directory)),
            (.reach, SettingChange("ssh user", old.user, new.user)),
            (.reach, SettingChange("ssh sudo", "\(old.sudo)", "\(new.sudo)")),
            (
                .reach,
                SettingChange("ssh port", old.port.map { "\($0)" }, new.port.map { "\($0)" })
            ),
            (.reach, SettingChange("ssh identity", old.identity, new.identity)),
            (.reach, SettingChange("ssh binary", old.binary, new.binary)),
            (
                .reach,
                SettingChange(
                    "ssh options", old.options.joined(separator: " "),
                    new.options.joined(separator: " "))
            ),
        ]
        return all.filter { $0.1.old != $0.1.new }
    }
}

extension EnsembleSpec {
    /// Returns this spec with the values of another one that only the supervisor uses.
    package func supervised(like other: EnsembleSpec) -> EnsembleSpec {
        var spec = self
        (spec.supervise, spec.repair, spec.backup) = (other.supervise, other.repair, other.backup)
        spec.applications = other.applications ?? applications
        if hasOwnCA, other.hasOwnCA, tlsStage == other.tlsStage { spec.tls = other.tls }
        for (place, own) in servers.enumerated() {
            let server = other.servers.first { $0.id == own.id } ?? own
            (spec.servers[place].zone, spec.servers[place].priority) = (
                server.zone, server.priority
            )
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
    fileprivate var optionalClient: Int? { client }
    fileprivate var optionalQuorum: Int? { quorum }
    fileprivate var optionalElection: Int? { election }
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
