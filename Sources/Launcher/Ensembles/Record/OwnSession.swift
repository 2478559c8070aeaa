// Sessions with the right ensemble: another one may have taken over its ports.
//
// A server accepts a session only if its own ensemble has granted it. So the launcher checks each
// new session once: the server that granted it must belong to the ensemble. If the client later
// connects to another ensemble, that ensemble ends the session and executes none of its requests.

package import AviaryClient
internal import AviaryJute
internal import AviaryRecords
internal import Specs
internal import Synchronization

/// Opens sessions, and returns only those that the ensemble's own servers have granted.
package final class VerifiedSession {
    private let addresses: ConnectString
    private let credential: OperatorCredential?
    private let timeout: Int32
    /// Nil if another launcher has started the servers.
    private let folder: EnsembleFolder?
    private var client: ZooKeeperClient?
    private var isKnown = false

    package init(_ addresses: ConnectString, _ credential: OperatorCredential?, timeout: Int32) {
        self.addresses = addresses
        self.credential = credential
        self.timeout = timeout
        folder = LoadedFolders.owner(of: credential)
    }

    /// Returns the client, or a new one if the last session has ended.
    ///
    /// - Throws: `connectionLoss` if none of the ensemble's own servers grants a session in time.
    package func connected(patience: Duration) async throws(ZooKeeperError) -> ZooKeeperClient {
        let client = try await begun()
        guard let folder, !isKnown else { return client }
        try await client.waitUntilConnected(patience: patience)
        let server = client.current.server
        guard let server, OwnAddresses(folder).isOwn(server), client.current.server == server else {
            await close()
            throw ZooKeeperError(.connectionLoss, "another ensemble serves at this address")
        }
        isKnown = true
        return client
    }

    private func begun() async throws(ZooKeeperError) -> ZooKeeperClient {
        if let client, [.connected, .connecting].contains(client.current.state) { return client }
        await close()
        var chosen = addresses
        if let folder { chosen.servers = OwnAddresses(folder).withoutForeign(chosen.servers) }
        guard !chosen.servers.isEmpty else { throw ZooKeeperError(.connectionLoss) }
        let client = ZooKeeperClient(chosen, timeout: timeout)
        self.client = client
        if let credential {
            try await client.addAuth(
                scheme: "digest", auth: Array(credential.authentication.utf8))
        }
        return client
    }

    package func close() async {
        if let client { await client.close() }
        client = nil
        isKnown = false
    }
}

/// The ensembles whose records this process has read.
enum LoadedFolders {
    private static let all = Mutex<[String: EnsembleFolder]>([:])

    static func note(_ folder: EnsembleFolder) { all.withLock { $0[folder.path] = folder } }

    /// Returns the ensemble whose operator has this credential; nil if another launcher has started
    /// its servers.
    ///
    /// If a credential was lost, the operator has none, or a new one that is not saved yet.
    static func owner(of credential: OperatorCredential?) -> EnsembleFolder? {
        let folders = all.withLock { Array($0.values) }
        return folders.first { credential != nil && $0.operatorCredential == credential }
            ?? folders.first { $0.isCredentialLost }
    }
}
