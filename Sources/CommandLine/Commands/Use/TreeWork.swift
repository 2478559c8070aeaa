// What the commands share that work on whole subtrees of a running ensemble.

import AviaryClient
import Ensembles
import Messages
import TreeFiles

extension ClientOptions {
    /// The ensemble of this machine that the options name; nil for other servers.
    var ownFolder: EnsembleFolder? { try? target().folder }

    /// Performs requests in a session that ends afterwards, and explains their errors.
    ///
    /// In an ensemble of this machine the user is its administrator, unless the options name another.
    func perform(_ work: (ZooKeeperClient, Chroot) async throws -> Void) async throws {
        try await Program.run {
            let addresses = try addresses()
            var user = self
            if credential == nil, let folder = ownFolder, try folder.state.credential != nil {
                user.credential = folder.credentialPath
            }
            let client = try await user.connect(addresses)
            do {
                try await work(client, addresses.chroot)
            } catch {
                await client.close()
                throw ClientOptions.explained(error, addresses)
            }
            await client.close()
        }
    }

    private static func explained(_ error: any Error, _ addresses: ConnectString) -> any Error {
        if let error = error as? ZooKeeperError { return LauncherError(error, at: addresses) }
        guard let unfinished = error as? Unfinished else { return error }
        let cause = LauncherError(describing: explained(unfinished.cause, addresses))
        return LauncherError(
            cause.code,
            cause.message ++ "\n\(unfinished.state). Repeat the command, and it does the rest")
    }
}
