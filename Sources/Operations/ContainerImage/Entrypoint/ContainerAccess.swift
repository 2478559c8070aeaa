internal import AviaryClient
internal import AviaryJute
internal import AviaryRecords
package import Configuration
internal import NIOSSL
package import ServerProbes
package import Specs
internal import Storage

/// How programs in a container connect to its server, and to the other members.
///
/// Where the server requires a certificate or a login, they take those in its own files.
package struct ContainerAccess: Equatable, Sendable {
    /// The end of a message about a connection with TLS that has failed.
    static let advice =
        ". If the server's log refuses a certificate, name one for clients in ssl.client.keyStore.location"

    var server: ServerConfiguration

    package init(server: ServerConfiguration = ServerConfiguration()) { self.server = server }

    /// Whether the connections to the container's own server have TLS.
    package var usesTLS: Bool {
        // During a roll to TLS alone, other servers refuse plain connections before this one does.
        server.plainClients == .refuse || server.plainClients == .report && server.usesQuorumTLS
            || server.clientPort == nil && server.secureClientPort != nil
    }

    /// Whether a session without TLS and without a login gets nothing.
    package var isClosed: Bool { usesTLS || requiresLogin }

    private var requiresLogin: Bool { server.access.schemesRequired.contains("sasl") }

    /// The members with their ports for TLS as client ports; nil if their ordinary ports answer.
    package var membersAtTLSPorts: [ServerSpec]? {
        let members = server.isStandalone ? [] : server.membership.members
        let isHidden =
            server.clientPortAddress.map(HostName.isLoopback) == true
            && members.contains { !HostName.isLoopback($0.quorum.host.description) }
        guard let port = server.secureClientPort, server.clientPort == nil || isHidden else {
            return nil
        }
        let own = ContainerHealth.local(server.secureClientPortAddress)
        guard !members.isEmpty else {
            let ports = Ports(client: Int(port), quorum: 2888, election: 3888)
            return [
                ServerSpec(id: 1, host: own, isObserver: false, ports: ports, arePortsChosen: true)
            ]
        }
        return members.map { member in
            ServerSpec(
                id: Int(member.id.rawValue),
                host: member.quorum.isWildcard ? own : member.quorum.host.description,
                isObserver: member.role == .observer,
                ports: Ports(
                    client: Int(member.secureClient?.port ?? port), quorum: Int(member.quorum.port),
                    election: Int(member.election.port)), arePortsChosen: true,
                group: server.membership.groups.first { $0.value.contains(member.id) }.map {
                    Int($0.key)
                },
                weight: server.membership.weights[member.id].map { Int($0) })
        }
    }

    /// Returns the TLS and the login of a command; `administrator` returns its `user:password`.
    ///
    /// A file in AVIARY_CLIENT_CONFIGURATION replaces both.
    package func security(
        withTLS: Bool = false, administrator: () -> String? = { nil }
    ) -> ClientSecurity {
        guard ClientSecurity.fileOfEnvironment == nil else { return .ofEnvironment }
        var security = ClientSecurity.plain
        if usesTLS || withTLS {
            var closed = server
            closed.plainClients = .refuse
            security = ClientSecurity(beside: closed, in: POSIXFileSystem())
        }
        guard requiresLogin else { return security }
        if server.access.admitsSuperUser { security.password = administrator() }
        if security.password == nil { security.login = firstUser }
        return security
    }

    /// Returns the settings for connections that never leave the container.
    ///
    /// They accept any certificate, because the server's trust store may have only the CA of its clients.
    package func inside(withTLS: Bool = false, administrator: () -> String? = { nil })
        -> ClientSecurity
    {
        let checking = security(withTLS: withTLS, administrator: administrator)
        var security = ClientSecurity { [usesTLS] in
            var settings = usesTLS || withTLS ? try checking.configuration() : nil
            settings?.certificateVerification = .none
            return settings
        }
        (security.login, security.password) = (checking.login, checking.password)
        return security
    }

    /// The user of the server's JAAS file whose name is first in the alphabet.
    private var firstUser: ZooKeeperClient.Login? {
        guard let path = server.access.loginFile,
            let bytes = try? AtomicFile.read(path, in: POSIXFileSystem()),
            let users = try? LoginFile(FileText.decode(bytes), file: path)
                .users(of: server.access.loginSection ?? "Server", file: path)
        else { return nil }
        return users.min { $0.key < $1.key }.map { .init(user: $0.key, password: $0.value) }
    }
}
