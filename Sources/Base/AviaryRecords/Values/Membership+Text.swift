// The text of a membership, as in `/zookeeper/config`, NEWLEADER and notifications.

extension Membership {
    /// The lines of the configuration and then its version, without a newline at the end.
    public var text: String {
        lines.joined(separator: "\n") + "\nversion="
            + String(UInt64(bitPattern: version), radix: 16)
    }

    /// The lines of the dynamic file: servers, groups and weights, sorted as plain strings.
    public var lines: [String] {
        var lines = members.map { "server.\($0.id)=\($0.description)" }
        lines += groups.sorted { $0.key < $1.key }.map { group, servers in
            "group.\(group)=" + servers.map(\.description).joined(separator: ":")
        }
        lines += weights.sorted { $0.key < $1.key }.map { "weight.\($0.key)=\($0.value)" }
        return lines.sorted()
    }
}

extension Member: CustomStringConvertible {
    /// The member as `host:quorum:election:role;clientHost:clientPort`, as Apache ZooKeeper writes
    /// it.
    ///
    /// Several addresses are separated by `|`, before the role. The address for clients with TLS
    /// follows as a third part, as ZooKeeper 3.10 writes it. Earlier versions cannot read that
    /// part, so a member without such an address has none.
    public var description: String {
        let role = role == .participant ? "participant" : "observer"
        let places = addresses.map { "\($0.quorum):\($0.election.port)" }
        let address = "\(places.joined(separator: "|")):\(role)"
        guard let secureClient else { return client.map { "\(address);\($0)" } ?? address }
        return "\(address);\(client.map(\.description) ?? "");\(secureClient)"
    }
}
