// Where a backup finds the addresses and users of clients.

internal import AviaryRecords
internal import Configuration
internal import ServerHosts
internal import ServerProbes
import Specs
internal import Storage

extension BackupSource {
    /// Returns where the members tell of their clients, as far as this program can read or ask it.
    ///
    /// It reads the files of an ensemble of this machine. Other servers tell their administrator.
    func clients(of members: Membership) -> [ClientSource] {
        if server == nil, config == nil, case .managed(let found)? = try? own() {
            return found.servers.filter { $0.host.problem == nil }.map {
                ClientSource(server: $0.server.id, .directory($0.dataDirectory, $0.fileSystem))
            }
        }
        let own = config.flatMap(BackupSource.records)
        return [own].compactMap { $0 } + asked(members, except: own?.server)
    }

    /// Returns the data directory of a zoo.cfg on this machine.
    private static func records(of path: String) -> ClientSource? {
        guard let text = try? text(path) else { return nil }
        let directory = ServerConfiguration.parse(text, file: path).configuration.dataDirectory
        guard let id = LauncherFile.firstLine(directory + "/myid").flatMap({ Int($0) }) else {
            return nil
        }
        return ClientSource(server: id, .directory(directory, POSIXFileSystem()))
    }

    /// Returns the admin ports of members, if the user is their administrator.
    ///
    /// Only a port that the server itself names gets the password: another program can have any other.
    private func asked(_ members: Membership, except known: Int?) -> [ClientSource] {
        guard let credential, let user = try? CredentialFile.read(credential) else {
            return []
        }
        let others = members.members.filter { Int($0.id.description) != known && $0.client != nil }
        let places = others.map { ProbeAddress($0) }
        return zip(zip(others, places), ProbeAddress.ask("mntr", places)).compactMap {
            pair, answer in
            guard let id = Int(pair.0.id.description),
                let port = ServerFigures(answer).count("zk_admin_port")
            else { return nil }
            return ClientSource(
                server: id, .administration(host: pair.1.host, port: port, authentication: user))
        }
    }
}
