import AviaryJute
package import AviaryRecords

// The address and port for clients. They can be in zoo.cfg and in the server's own line among the
// members. The line takes precedence, because clients see that one.

extension ServerConfiguration {
    /// How certain it is that a member is this server, and that its line takes precedence.
    package enum OwnLineCertainty: Sendable {
        /// It is the only member, but no `myid` file names it.
        ///
        /// If the line and zoo.cfg differ, zoo.cfg takes precedence.
        case presumed
        /// The `myid` file names it.
        ///
        /// The line and zoo.cfg must agree.
        case named
        /// The ensemble has agreed on the line after zoo.cfg was written.
        case agreed
    }

    /// Adopts the addresses and ports for clients from the server's own line.
    ///
    /// `isSameHost`: returns whether two names have the same address.
    ///
    /// - Returns: the contradictions between the line and zoo.cfg.
    package mutating func adoptClientPlaces(
        of member: Member, _ certainty: OwnLineCertainty, file: String,
        isSameHost: (String, String) -> Bool
    ) -> [ConfigurationProblem] {
        adopt(
            member.client, "clientPort", \.clientPort, \.clientPortAddress, of: member.id,
            certainty,
            file: file, isSameHost: isSameHost)
            + adopt(
                member.secureClient, "secureClientPort", \.secureClientPort,
                \.secureClientPortAddress, of: member.id, certainty, file: file,
                isSameHost: isSameHost)
    }

    private mutating func adopt(
        _ endpoint: Endpoint?, _ key: String,
        _ port: WritableKeyPath<ServerConfiguration, UInt16?>,
        _ address: WritableKeyPath<ServerConfiguration, String?>, of id: ServerID,
        _ certainty: OwnLineCertainty, file: String, isSameHost: (String, String) -> Bool
    ) -> [ConfigurationProblem] {
        guard let endpoint else { return [] }
        let own = ClientPlace(port: endpoint.port, address: endpoint.host.description)
        let stated = self[keyPath: port].map {
            ClientPlace(port: $0, address: self[keyPath: address])
        }
        if let stated, certainty != .agreed, !stated.allows(own, isSameHost: isSameHost) {
            let both =
                "\(key) and server.\(id) name different places for clients: \(stated), and \(own)"
            return certainty == .presumed
                ? [
                    ConfigurationProblem(
                        .warning, "\(both). The server uses \(key)", file: file, line: nil)
                ]
                : [
                    ConfigurationProblem(
                        .error,
                        "\(both). Remove \(key) and \(key)Address, or write the same in both",
                        file: file, line: nil)
                ]
        }
        self[keyPath: port] = own.port
        self[keyPath: address] = own.isEverywhere ? nil : own.address
        return []
    }
}

extension Member {
    /// Whether the line has only a TLS port for clients, but once had a port without TLS.
    ///
    /// A line that never had such a port does not affect the `clientPort` of zoo.cfg.
    package func hasClosedPlainPort(since former: Member?) -> Bool {
        client == nil && secureClient != nil && former?.client != nil
    }
}

/// A client port and its address.
private struct ClientPlace: CustomStringConvertible {
    var port: UInt16
    /// The address; nil is all addresses.
    var address: String?

    var isEverywhere: Bool {
        address.map { ["0.0.0.0", "::", "0:0:0:0:0:0:0:0"].contains($0) } ?? true
    }

    var description: String {
        isEverywhere ? "port \(port) of every address" : "port \(port) of \(address ?? "")"
    }

    /// Whether `own` in a member's line is compatible with this value in zoo.cfg.
    ///
    /// The rules are those of Apache ZooKeeper.
    func allows(_ own: ClientPlace, isSameHost: (String, String) -> Bool) -> Bool {
        guard port == own.port else { return false }
        guard !isEverywhere, let address, let other = own.address else { return true }
        return address.lowercased() == other.lowercased() || isSameHost(address, other)
    }
}
