// Sessions with the right ensemble: another one may have taken over its ports.
//
// So the client checks the server of each connection, before it sends a password or a request.

package import AviaryClient
package import ServerProbes

/// Opens sessions, and returns only those that the ensemble's own servers have granted.
package final class VerifiedSession {
    private let access: EnsembleAccess
    private var client: ZooKeeperClient?
    private var isKnown = false

    package init(_ access: EnsembleAccess) { self.access = access }

    /// Returns the client, or a new one if the last session has ended.
    ///
    /// - Throws: `connectionLoss` if none of the ensemble's own servers grants a session in time.
    package func connected(within timeout: Duration) async throws(ZooKeeperError) -> ZooKeeperClient
    {
        let client = try await begun()
        guard !isKnown else { return client }
        if access.folder != nil { try await client.waitUntilConnected(patience: timeout) }
        if let credential = access.credential {
            try await client.addAuth(scheme: "digest", auth: Array(credential.authentication.utf8))
        }
        isKnown = true
        return client
    }

    private func addresses(of folder: EnsembleFolder) throws(ZooKeeperError) -> OwnAddresses {
        do { return OwnAddresses(try folder.state) } catch {
            throw ZooKeeperError(.connectionLoss, "\(error)")
        }
    }

    private func begun() async throws(ZooKeeperError) -> ZooKeeperClient {
        if let client, [.connected, .connecting].contains(client.current.state) { return client }
        await close()
        var chosen = access.addresses
        if let folder = access.folder {
            chosen.servers = try addresses(of: folder).withoutForeign(chosen.servers)
        }
        guard !chosen.servers.isEmpty else { throw ZooKeeperError(.connectionLoss) }
        let client = try access.security.client(chosen, addsPassword: true)
        self.client = client
        return client
    }

    package func close() async {
        if let client { await client.close() }
        client = nil
        isKnown = false
    }
}

/// Where the launcher reaches an ensemble, and as whom.
package struct EnsembleAccess: Sendable {
    package var addresses: ConnectString
    /// The credential that may change the members; nil if everyone may.
    package let credential: OperatorCredential?
    /// Nil if another tool has started the servers.
    let folder: EnsembleFolder?
    package var security: ClientSecurity

    package init(
        _ addresses: ConnectString, _ credential: OperatorCredential?, of folder: EnsembleFolder?
    ) {
        (self.addresses, self.credential, self.folder) = (addresses, credential, folder)
        security = folder.map(ClientSecurity.launcher) ?? .ofEnvironment
    }
}
